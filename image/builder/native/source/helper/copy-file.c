#include "copy-file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <string.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "file-stamps.h"

enum { block_bytes = 4096, chunk_bytes = 256 * 1024 };
/* A node evicts pods when 5 % of its inodes are left. */
enum { spare_inodes_percent = 6 };

bool has_room(const struct room *room, long long bytes) {
  struct statfs disk;
  if (room->spare_bytes == 0) return true;
  if (fstatfs(room->disk, &disk) != 0) return false;
  errno = ENOSPC;
  return (long long)disk.f_bavail * disk.f_bsize - bytes >= room->spare_bytes &&
         disk.f_ffree >= disk.f_files / 100 * spare_inodes_percent;
}

static off_t smaller(off_t one, off_t other) {
  return one < other ? one : other;
}

/* Reads zeros behind the end of the file, because a running pod may shorten it. */
static bool read_chunk(int file, char *chunk, off_t length, off_t offset) {
  for (off_t done = 0; done < length;) {
    const ssize_t count = pread(file, chunk + done, (size_t)(length - done), offset + done);
    if (count < 0) return false;
    if (count == 0) memset(chunk + done, 0, (size_t)(length - done));
    done = count == 0 ? length : done + count;
  }
  return true;
}

static bool write_run(int file, const char *bytes, off_t length, off_t offset, struct room *room) {
  if (length > 0 && !has_room(room, length)) return false;
  for (off_t done = 0; done < length;) {
    const ssize_t count = pwrite(file, bytes + done, (size_t)(length - done), offset + done);
    if (count < 0) return false;
    done += count;
  }
  room->written_bytes += length;
  return true;
}

/* @param kept the target had no data from this offset on, so there is nothing to compare */
static bool copy_range(int source, int target, off_t offset, off_t end, off_t kept, struct room *room) {
  static char wanted[chunk_bytes], present[chunk_bytes];
  for (; offset < end; offset += chunk_bytes) {
    const off_t length = smaller(chunk_bytes, end - offset);
    if (has_client_left()) return errno = ECANCELED, false;
    if (!read_chunk(source, wanted, length, offset)) return false;
    if (offset < kept && !read_chunk(target, present, length, offset)) return false;
    off_t run = 0;
    for (off_t at = 0; offset < kept && at < length; at += block_bytes) {
      const off_t size = smaller(block_bytes, length - at);
      if (memcmp(wanted + at, present + at, (size_t)size) != 0) continue;
      if (!write_run(target, wanted + run, at - run, offset + run, room)) return false;
      run = at + size;
    }
    if (!write_run(target, wanted + run, length - run, offset + run, room)) return false;
  }
  return true;
}

/* Returns `size` if the file has no more data or no more holes, and -1 for an error. */
static off_t seek(int file, off_t offset, int what, off_t size) {
  const off_t found = lseek(file, offset, what);
  return found < 0 && errno == ENXIO ? size : smaller(found, size);
}

bool copy_content(int source, int target, off_t size, struct room *room) {
  const off_t kept = lseek(target, 0, SEEK_END);
  if (kept < 0 || (kept != size && ftruncate(target, size) != 0)) return false;
  posix_fadvise(source, 0, 0, POSIX_FADV_SEQUENTIAL);
  posix_fadvise(target, 0, 0, POSIX_FADV_SEQUENTIAL);
  for (off_t offset = 0; offset < size;) {
    off_t data = seek(source, offset, SEEK_DATA, size);
    const off_t hole = data < 0 ? -1 : seek(source, data, SEEK_HOLE, size);
    if (hole < 0) return false;
    const bool has_stale_data = data > offset && offset < kept && seek(target, offset, SEEK_DATA, size) < data;
    /* A file system that cannot make holes gets zeros. */
    if (has_stale_data &&
        fallocate(target, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, data - offset) != 0)
      data = offset;
    if (!copy_range(source, target, data, hole, kept, room)) return false;
    offset = hole;
  }
  return true;
}

static ssize_t list_attributes(const char *path, char *names) {
  const ssize_t length = listxattr(path, names, XATTR_LIST_MAX);
  return length < 0 && errno == EOPNOTSUPP ? 0 : length;
}

/* The host's policy gives each file its label. */
static bool is_label(const char *name) {
  return strcmp(name, "security.selinux") == 0;
}

/* Access control lists and file capabilities are extended attributes too. */
static bool copy_extended(const char *source, const char *target) {
  static char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
  ssize_t length = list_attributes(target, names);
  for (const char *name = names; name < names + length; name += strlen(name) + 1)
    if (!is_label(name) && getxattr(source, name, NULL, 0) < 0 && removexattr(target, name) != 0) return false;
  if (length >= 0) length = list_attributes(source, names);
  for (const char *name = names; name < names + length; name += strlen(name) + 1) {
    const ssize_t size = getxattr(source, name, value, sizeof value);
    if (is_label(name) || (size < 0 && errno == ENODATA)) continue;
    if (size < 0 || setxattr(target, name, value, (size_t)size, 0) != 0) return false;
  }
  return length >= 0;
}

bool copy_attributes(int source, int target, const struct stat *status) {
  const struct own_path from = path_of(source), to = path_of(target);
  const struct timespec times[] = {status->st_atim, status->st_mtim};
  /* The owner comes first, because its change removes capabilities and the set-ID bits. */
  return fchownat(target, "", status->st_uid, status->st_gid, AT_EMPTY_PATH) == 0 &&
         copy_extended(from.text, to.text) &&
         (S_ISLNK(status->st_mode) || chmod(to.text, status->st_mode & 07777) == 0) &&
         utimensat(AT_FDCWD, to.text, times, 0) == 0;
}
