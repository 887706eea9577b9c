#include "archive.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <tar.h>
#include <unistd.h>

enum { block_bytes = 512, extension_type = 'x' };
/* The offsets of a header's fields. All other values are in the records before the header. */
enum { mode_at = 100, size_at = 124, checksum_at = 148, type_at = 156, magic_at = 257 };

struct archive {
  FILE *output;
  /* The path of the current entry. */
  char path[PATH_MAX];
  /* A search tree of the files with several names. */
  void *linked;
};

struct linked_file {
  ino_t inode;
  char path[];
};

static const char zeros[2 * block_bytes];

long long write_content(FILE *output, int directory, const char *name) {
  static char piece[1 << 16];
  const int file = openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (file < 0) return -1;
  long long total = 0;
  ssize_t size;
  while ((size = read(file, piece, sizeof piece)) > 0 && fwrite(piece, (size_t)size, 1, output) == 1)
    total += size;
  close(file);
  return size == 0 ? total : -1;
}

static void write_padding(FILE *output, unsigned long long size) {
  fwrite(zeros, 1, -size % block_bytes, output);
}

static void write_header(FILE *output, char type, mode_t mode, unsigned size) {
  char header[block_bytes] = "entry";
  sprintf(header + mode_at, "%07o", mode & 07777);
  sprintf(header + size_at, "%011o", size);
  header[type_at] = type;
  memcpy(header + magic_at, TMAGIC "\0" TVERSION, 8);
  memset(header + checksum_at, ' ', 8);
  unsigned sum = 0;
  for (int at = 0; at < block_bytes; at += 1) sum += (unsigned char)header[at];
  sprintf(header + checksum_at, "%06o", sum);
  fwrite(header, 1, block_bytes, output);
}

/* A record is `LENGTH KEY=VALUE\n`. The length includes its own digits. */
static void add_record(FILE *records, const char *prefix, const char *key, const char *value, size_t size) {
  const size_t rest = strlen(prefix) + strlen(key) + size + 3;
  size_t length = rest;
  while (length != rest + (size_t)snprintf(NULL, 0, "%zu", length)) length += 1;
  fprintf(records, "%zu %s%s=", length, prefix, key);
  fwrite(value, 1, size, records);
  fputc('\n', records);
}

static void add_number(FILE *records, const char *key, long long number) {
  char text[24];
  add_record(records, "", key, text, (size_t)sprintf(text, "%lld", number));
}

static bool add_attributes(FILE *records, int directory, const char *name) {
  static char path[64 + NAME_MAX], keys[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
  snprintf(path, sizeof path, "/proc/self/fd/%d/%s", directory, name);
  const ssize_t length = llistxattr(path, keys, sizeof keys);
  if (length < 0) return errno == ENOTSUP;
  for (const char *key = keys; key < keys + length; key += strlen(key) + 1) {
    /* This label belongs to the machine, not to the image. */
    if (strcmp(key, "security.selinux") == 0) continue;
    const ssize_t size = lgetxattr(path, key, value, sizeof value);
    if (size < 0) return false;
    add_record(records, "SCHILY.xattr.", key, value, (size_t)size);
  }
  return true;
}

static int compare_inodes(const void *one, const void *other) {
  return memcmp(one, other, sizeof(ino_t));
}

/* Returns the entry's type, or 0 after an error. Fills in the target of a link. */
static char find_type(struct archive *archive, int directory, const char *name, const struct stat *status,
                      char target[PATH_MAX]) {
  memset(target, 0, PATH_MAX);
  if (S_ISDIR(status->st_mode)) return DIRTYPE;
  if (S_ISFIFO(status->st_mode)) return FIFOTYPE;
  if (S_ISLNK(status->st_mode)) return readlinkat(directory, name, target, PATH_MAX - 1) < 0 ? 0 : SYMTYPE;
  /* The builder puts no devices or sockets into images. */
  errno = ENOTSUP;
  if (!S_ISREG(status->st_mode)) return 0;
  if (status->st_nlink < 2) return REGTYPE;
  struct linked_file *file = malloc(sizeof *file + strlen(archive->path) + 1);
  if (file == NULL) return 0;
  file->inode = status->st_ino;
  strcpy(file->path, archive->path);
  struct linked_file **first = tsearch(file, &archive->linked, compare_inodes);
  if (first != NULL && *first == file) return REGTYPE;
  free(file);
  if (first == NULL) return 0;
  strcpy(target, (*first)->path);
  return LNKTYPE;
}

static bool write_children(struct archive *archive, int parent, const char *name);

static bool write_entry(struct archive *archive, int directory, const char *name) {
  static char target[PATH_MAX];
  FILE *output = archive->output;
  struct stat status;
  if (ferror(output) || fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0) return false;
  const char type = find_type(archive, directory, name, &status, target);
  char *text = NULL;
  size_t length = 0;
  FILE *records = type == 0 ? NULL : open_memstream(&text, &length);
  if (records == NULL) return false;
  add_record(records, "", "path", archive->path, strlen(archive->path));
  if (target[0] != '\0') add_record(records, "", "linkpath", target, strlen(target));
  if (type == REGTYPE) add_number(records, "size", status.st_size);
  add_number(records, "uid", status.st_uid);
  add_number(records, "gid", status.st_gid);
  add_number(records, "mtime", status.st_mtime);
  /* Hard links repeat the attributes, because containerd sets their owner, which clears capabilities. */
  const bool has_attributes = add_attributes(records, directory, name);
  const bool is_described = fclose(records) == 0 && has_attributes;
  if (is_described) {
    write_header(output, extension_type, 0644, (unsigned)length);
    fwrite(text, 1, length, output);
    write_padding(output, length);
    write_header(output, type, status.st_mode, 0);
  }
  free(text);
  if (!is_described) return false;
  if (type != REGTYPE) return type != DIRTYPE || write_children(archive, directory, name);
  const long long size = write_content(output, directory, name);
  if (size < 0) return false;
  write_padding(output, (unsigned long long)size);
  errno = EIO;
  return size == status.st_size;
}

static int is_child(const struct dirent *entry) {
  return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static bool write_children(struct archive *archive, int parent, const char *name) {
  const int directory = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (directory < 0) return false;
  struct dirent **entries = NULL;
  const int count = scandirat(directory, ".", &entries, is_child, alphasort);
  const size_t end = strlen(archive->path), room = sizeof archive->path - end;
  bool is_written = count >= 0;
  for (int index = 0; index < count && is_written; index += 1) {
    const bool fits = (size_t)snprintf(archive->path + end, room, "/%s", entries[index]->d_name) < room;
    if (!fits) errno = ENAMETOOLONG;
    is_written = fits && write_entry(archive, directory, entries[index]->d_name);
  }
  for (int index = 0; index < count; index += 1) free(entries[index]);
  free(entries);
  close(directory);
  return is_written;
}

bool write_archive(FILE *output, int directory) {
  struct archive archive = {output, "."};
  const bool is_written = write_entry(&archive, directory, ".");
  tdestroy(archive.linked, free);
  return is_written && fwrite(zeros, sizeof zeros, 1, output) == 1;
}
