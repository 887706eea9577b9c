/* Mounts below the pods' directory. containerd sees them, because the helper shares its mount namespace. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"

static bool is_mount_point(int file) {
  struct statx status;
  return statx(file, "", AT_EMPTY_PATH, 0, &status) == 0 && status.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

static bool is_occupied(const struct place *place, struct problem *problem) {
  return fail(problem, EBUSY, "Something else is already mounted at %.500s. Unmount it first", place->shown);
}

static int create_tmpfs(long long size_bytes, long long mode) {
  char size_text[32], mode_text[8];
  snprintf(size_text, sizeof size_text, "%lld", size_bytes);
  snprintf(mode_text, sizeof mode_text, "%04llo", mode);
  int context = fsopen("tmpfs", FSOPEN_CLOEXEC);
  bool is_ready = context >= 0 && fsconfig(context, FSCONFIG_SET_STRING, "size", size_text, 0) == 0 &&
                  fsconfig(context, FSCONFIG_SET_STRING, "mode", mode_text, 0) == 0 &&
                  fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
  /* Use the same options as /var, where the other volumes are. */
  return is_ready ? fsmount(context, FSMOUNT_CLOEXEC, MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV) : -1;
}

bool mount_tmpfs(const struct json *request, struct problem *problem) {
  struct place place;
  if (!find_place(json_member(request, "path")->string, &place, problem)) return false;
  int target = open_place(&place, problem);
  if (target < 0) return false;
  if (is_mount_point(target)) {
    /* An agent that was restarted repeats its requests, so an existing tmpfs is not an error. */
    struct statfs status;
    return (fstatfs(target, &status) == 0 && status.f_type == TMPFS_MAGIC) || is_occupied(&place, problem);
  }
  int mount = create_tmpfs(json_member(request, "sizeBytes")->number, json_member(request, "mode")->number);
  if (mount < 0) return fail(problem, errno, "A tmpfs cannot be created: %s", strerror(errno));
  const int flags = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH;
  return move_mount(mount, "", target, "", flags) == 0 || fail_at(&place, problem);
}

/* Opens the target of a bind mount. Creates it if it is missing, as a file or directory like the source. */
static int open_target(const struct place *target, bool is_directory, struct problem *problem) {
  int parent = open_parent(target, problem);
  if (parent < 0) return -1;
  int created = is_directory ? mkdirat(parent, target->name, 0755)
                             : openat(parent, target->name, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0644);
  if (created < 0 && errno != EEXIST) {
    fail_at(target, problem);
    return -1;
  }
  return open_place(target, problem);
}

/* Whether the source is already mounted at the target, with the requested access. */
static bool is_bound(int source, int target, bool is_read_only) {
  struct stat first, second;
  struct statvfs mount;
  return fstat(source, &first) == 0 && fstat(target, &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino && fstatvfs(target, &mount) == 0 &&
         (!is_read_only || mount.f_flag & ST_RDONLY);
}

bool bind_mount(const struct json *request, struct problem *problem) {
  const struct json *read_only = json_member(request, "readOnly");
  const bool is_read_only = read_only != NULL && read_only->number;
  struct place from, to;
  if (!find_place(json_member(request, "source")->string, &from, problem)) return false;
  if (!find_place(json_member(request, "target")->string, &to, problem)) return false;
  int source = open_place(&from, problem);
  if (source < 0) return false;
  struct stat status;
  if (fstat(source, &status) != 0) return fail_at(&from, problem);
  int target = open_target(&to, S_ISDIR(status.st_mode), problem);
  if (target < 0) return false;
  if (is_mount_point(target)) return is_bound(source, target, is_read_only) || is_occupied(&to, problem);
  int mount = open_tree(source, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH);
  if (mount < 0) return fail_at(&from, problem);
  /* Without MS_PRIVATE, later mounts in the source would appear here too. */
  struct mount_attr attributes = {.attr_set = is_read_only ? MOUNT_ATTR_RDONLY : 0,
                                  .propagation = MS_PRIVATE};
  if (mount_setattr(mount, "", AT_EMPTY_PATH, &attributes, sizeof attributes) != 0)
    return fail_at(&from, problem);
  const int flags = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH;
  return move_mount(mount, "", target, "", flags) == 0 || fail_at(&to, problem);
}

bool unmount(const struct json *request, struct problem *problem) {
  struct place place;
  if (!find_place(json_member(request, "path")->string, &place, problem)) return false;
  int parent = open_parent(&place, problem);
  if (parent < 0) return problem->code == ENOENT;
  /* umount2 takes no descriptor. This path refers to the open directory, so it cannot be redirected. */
  char path[512];
  snprintf(path, sizeof path, "/proc/self/fd/%d/%s", parent, place.name);
  /* The mount disappears at once, even if a process still uses it. */
  if (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0) return true;
  /* It is not an error if nothing is mounted there: the agent may repeat its request. */
  return errno == EINVAL || errno == ENOENT || fail_at(&place, problem);
}
