/* Configures the DRBD devices of replicated volumes, and checks and mounts their file systems. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"
#include "programs.h"

enum { max_words = 32, block_bytes = 4096, magic_offset = 1080, drbd_major = 147 };
enum { state_offset = 1082, state_has_errors = 2 };
#define EXT4_IOC_RESIZE_FS _IOW('f', 16, uint64_t)

bool run_drbd(json_t *request, struct problem *problem) {
  char text[1024], *words[max_words + 1] = {0}, *next = text;
  if (snprintf(text, sizeof text, "%s", string_field(request, "input")) >= (int)sizeof text)
    return fail(problem, EINVAL, "drbd: \"input\" is too long");
  for (int count = 0; next != NULL; count += 1) {
    if (count == max_words) return fail(problem, EINVAL, "drbd: \"input\" has too many words");
    const char *word = words[count] = strsep(&next, " ");
    if (strchr(word, '/') != NULL && fnmatch("/dev/loop1[0-9][0-9][0-9]", word, 0) != 0)
      return fail(problem, EINVAL, "drbd: \"input\" may name only the loop devices of attachFile");
  }
  const struct program programs[] = {
      {"drbdsetup", {"/usr/lib/drbd/drbdsetup-84"}, words, true},
      {"drbdmeta", {"/usr/sbin/drbdmeta"}, words, true},
  };
  for (int index = 0; index < 2; index += 1)
    if (strcmp(words[0], programs[index].name) == 0) return run_program(&programs[index], "", problem);
  return fail(problem, EINVAL, "drbd: \"input\" must begin with drbdsetup or drbdmeta");
}

static uint32_t number_at(const unsigned char *bytes, int length) {
  uint32_t number = 0;
  while (length-- > 0) number = number << 8 | bytes[length];
  return number;
}

/*
 * The first write to a reserved block of a copy also commits the journal of the file system below, which costs a flush.
 * Each synced write passes this journal twice, so its blocks are written once in advance. They get the bytes that they
 * have, so an interruption changes nothing. (s_jnl_blocks in Documentation/filesystems/ext4)
 */
static bool rewrite_journal(const char *device, struct problem *problem) {
  enum { extents_offset = 1292, extent_bytes = 12, max_extents = 4, blocks_at_once = 256 };
  static _Alignas(block_bytes) unsigned char first[block_bytes], blocks[blocks_at_once * block_bytes];
  const int file = open(device, O_RDWR | O_EXCL | O_DIRECT | O_CLOEXEC);
  bool is_done = file >= 0 && pread(file, first, block_bytes, 0) == block_bytes;
  const unsigned char *header = first + extents_offset;
  const bool is_leaf = number_at(header, 2) == 0xf30a && number_at(header + 6, 2) == 0;
  for (uint32_t index = 1; is_leaf && index <= number_at(header + 2, 2) && index <= max_extents; index += 1) {
    const unsigned char *extent = header + index * extent_bytes;
    off_t block = (off_t)number_at(extent + 6, 2) << 32 | number_at(extent + 8, 4);
    for (const off_t end = block + number_at(extent + 4, 2); is_done && block < end; block += blocks_at_once) {
      const ssize_t bytes = (end - block < blocks_at_once ? end - block : blocks_at_once) * block_bytes;
      is_done = pread(file, blocks, (size_t)bytes, block * block_bytes) == bytes &&
                pwrite(file, blocks, (size_t)bytes, block * block_bytes) == bytes;
    }
  }
  if (!is_done) fail(problem, errno, "The journal of %s cannot be written: %s", device, strerror(errno));
  close(file);
  return is_done;
}

/* mke2fs writes the magic number last, so an interrupted run is repeated. */
static bool format_if_blank(char *device, struct problem *problem) {
  unsigned char magic[2];
  int file = open(device, O_RDONLY | O_CLOEXEC);
  if (file < 0 || pread(file, magic, 2, magic_offset) != 2)
    return fail(problem, errno, "%s cannot be read: %s", device, strerror(errno));
  /* From 2 GiB, mke2fs would choose up to 1 GiB, which a card writes for minutes. Less could be too small to grow. */
  char *const journal = lseek(file, 0, SEEK_END) >= 2LL << 30 ? "-Jsize=32" : "-j";
  close(file);
  if (magic[0] != 0 || magic[1] != 0) return true;
  /* A discard would give the reserved blocks of the file back. */
  char *const arguments[] = {
      "mke2fs", "-qF", "-text4", "-b4096", "-m0", journal, "-Enodiscard,assume_storage_prezeroed=1", device, NULL};
  return run_program(&(struct program){"mke2fs", {"/usr/sbin/mke2fs"}, arguments, true}, "", problem) &&
         rewrite_journal(device, problem);
}

static void name_device(json_t *request, char device[static 32]) {
  snprintf(device, 32, "/dev/drbd%lld", number_field(request, "minor"));
}

/* Returns a mount that is attached nowhere, so that no pod can get it. The kernel replays the journal. */
static int open_file_system(const char *device, bool is_read_only) {
  const int context = fsopen("ext4", FSOPEN_CLOEXEC);
  if (context < 0) return -1;
  const bool is_created = fsconfig(context, FSCONFIG_SET_STRING, "source", device, 0) == 0 &&
                          fsconfig(context, FSCONFIG_SET_STRING, "errors", "remount-ro", 0) == 0 &&
                          (!is_read_only || fsconfig(context, FSCONFIG_SET_FLAG, "ro", NULL, 0) == 0) &&
                          fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
  const int flags = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOATIME;
  const int top = is_created ? fsmount(context, FSMOUNT_CLOEXEC, flags) : -1, code = errno;
  close(context);
  errno = code;
  return top;
}

/* Whether the kernel has noted an error in the superblock since the last repair. */
static bool has_noted_error(const char *device) {
  unsigned char state = 0;
  const int file = open(device, O_RDONLY | O_CLOEXEC);
  const bool is_read = file >= 0 && pread(file, &state, 1, state_offset) == 1;
  close(file);
  return is_read && (state & state_has_errors) != 0;
}

/* Counts the entries that e2fsck has found without a name, and returns the last one. -1 after an error. */
static int list_nameless(int top, char last[static 300]) {
  const int folder = openat(top, "lost+found", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  DIR *entries = folder < 0 ? NULL : fdopendir(folder);
  if (entries == NULL) return -1;
  int count = 0;
  for (const struct dirent *entry; (entry = readdir(entries)) != NULL;) {
    /* Inode 11 is the former lost+found, if that has lost its own name. */
    if (entry->d_name[0] != '#' || strcmp(entry->d_name, "#11") == 0) continue;
    snprintf(last, 300, "lost+found/%s", entry->d_name);
    count += 1;
  }
  closedir(entries);
  return count;
}

/* Makes the folder `data`. "create" never puts an empty folder beside files that have lost their names. */
static bool provide_data(int top, const char *how, struct problem *problem) {
  char only[300];
  struct stat status;
  const int nameless = list_nameless(top, only);
  bool is_done;
  if (strcmp(how, "salvage") == 0 && nameless > 0) {
    const bool is_whole =
        nameless == 1 && fstatat(top, only, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(status.st_mode);
    is_done = renameat2(top, is_whole ? only : "lost+found", top, "data", RENAME_NOREPLACE) == 0 &&
              (is_whole || fchmodat(top, "data", 0777, 0) == 0);
  } else if (strcmp(how, "refuse") != 0 && nameless == 0) {
    is_done = mkdirat(top, "data", 0777) == 0 && fchmodat(top, "data", 0777, 0) == 0;
  } else {
    return fail(problem, EUCLEAN, "The file system has lost the folder with the volume's files");
  }
  const int root = is_done ? openat(top, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
  return (root >= 0 && syncfs(root) == 0) ||
         fail(problem, errno, "The folder for the volume's files cannot be made: %s", strerror(errno));
}

static bool check_top(int top, const char *device, const char *how, struct problem *problem) {
  if (has_noted_error(device)) return fail(problem, EUCLEAN, "The file system of %s has an error", device);
  struct stat status;
  const bool is_found = fstatat(top, "data", &status, AT_SYMLINK_NOFOLLOW) == 0;
  if (is_found ? !S_ISDIR(status.st_mode) : errno != ENOENT)
    return fail(problem, EUCLEAN, "The folder with the volume's files is damaged");
  return is_found || provide_data(top, how, problem);
}

/* Repairs nothing, because each write also reaches the other copy. Damage is reported as EUCLEAN. */
bool mount_replica(json_t *request, struct problem *problem) {
  const char *how = string_field(request, "ifDataMissing");
  if (strcmp(how, "refuse") != 0 && strcmp(how, "create") != 0 && strcmp(how, "salvage") != 0)
    return fail(problem, EINVAL, "mountReplica: \"ifDataMissing\" must be refuse, create or salvage");
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int target = open_place(&place, problem);
  if (target < 0) return false;
  char device[32];
  name_device(request, device);
  if (has_flag(request, "formatIfBlank") && !format_if_blank(device, problem)) return false;
  const int top = open_file_system(device, false);
  if (top < 0) {
    const bool is_damage = errno == EINVAL || errno == EBADMSG || errno == ESTALE || errno == EIO;
    return fail(problem, is_damage ? EUCLEAN : errno, "%s cannot be mounted: %s", device, strerror(errno));
  }
  const bool is_mounted = check_top(top, device, how, problem) &&
                          (move_mount(top, "", target, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0 ||
                           fail(problem, errno, "%s cannot be mounted: %s", device, strerror(errno)));
  /* After a failure, the device must be free before the agent asks for its check. */
  close(top);
  return is_mounted;
}

/* Answers with the output of e2fsck, and with its exit code on the first line. */
bool check_replica(json_t *request, struct problem *problem) {
  char device[32];
  name_device(request, device);
  /* The last container of a killed pod may still have the file system. */
  const int probe = open(device, O_RDWR | O_EXCL | O_CLOEXEC);
  if (probe < 0) return fail(problem, errno, "%s cannot be checked: %s", device, strerror(errno));
  close(probe);
  const bool repairs = has_flag(request, "repair");
  /* A check that cannot write would take a journal that was not replayed for damage. */
  if (!repairs) close(open_file_system(device, true));
  /* Nobody can log in to answer e2fsck's questions. */
  char *const arguments[] = {"e2fsck", "-f", repairs ? "-y" : "-n", device, NULL};
  const struct program e2fsck = {"e2fsck", {"/usr/sbin/e2fsck"}, arguments, true, 15, true};
  return run_program(&e2fsck, "", problem);
}

/*
 * Follows the four blocks without which a copy loses all its files: superblock, first group descriptor, root
 * inode and root directory. It reads only what mke2fs has written, so the journal does not matter.
 * (Documentation/filesystems/ext4)
 */
bool check_root(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  const int file = open_beneath(place.directory, place.path, O_RDONLY);
  if (file < 0) return fail_at(&place, problem);
  enum { inode_size_offset = 1112, table_offset = 8, extents_offset = 40, first_start_offset = 60 };
  unsigned char block[block_bytes];
  bool is_sound = pread(file, block, block_bytes, 0) == block_bytes && number_at(block + magic_offset, 2) == 0xef53;
  const off_t inode_bytes = is_sound ? number_at(block + inode_size_offset, 2) : 0;
  is_sound = is_sound && pread(file, block, 64, block_bytes) == 64 &&
             pread(file, block, 128, (off_t)number_at(block + table_offset, 4) * block_bytes + inode_bytes) == 128 &&
             number_at(block + extents_offset, 2) == 0xf30a &&
             pread(file, block, block_bytes, (off_t)number_at(block + first_start_offset, 4) * block_bytes) > 0 &&
             (memmem(block, block_bytes, "lost+found", 10) != NULL || memmem(block, block_bytes, "\4\2data", 6) != NULL);
  /* The loop device writes past the page cache. */
  posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  return is_sound || fail(problem, EUCLEAN, "The root directory in %.500s is damaged", place.shown);
}

bool grow_file_system(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  uint64_t blocks = (uint64_t)number_field(request, "sizeBytes") / block_bytes;
  int top = open_beneath(place.directory, place.path, O_RDONLY | O_DIRECTORY);
  struct statx status;
  if (top < 0 || statx(top, "", AT_EMPTY_PATH, 0, &status) != 0) return fail_at(&place, problem);
  if (status.stx_dev_major != drbd_major)
    return fail(problem, EINVAL, "%.500s is not a replicated volume", place.shown);
  return (ioctl(top, EXT4_IOC_RESIZE_FS, &blocks) == 0 && syncfs(top) == 0) || fail_at(&place, problem);
}
