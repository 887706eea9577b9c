/* Mounts below the pods' directory. containerd sees them, because the helper shares its mount namespace. */
#include "mounts.h"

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

#include "nfs.h"
#include "operations.h"
#include "paths.h"

static bool is_mount_point(int file) {
  struct statx status;
  return statx(file, "", AT_EMPTY_PATH, 0, &status) == 0 && status.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

static bool is_occupied(const struct place *place, struct problem *problem) {
  return fail(problem, EBUSY, "Something else is already mounted at %.500s. Unmount it first", place->shown);
}

/* A file system in memory. */
struct memory_type {
  const char *name;
  long magic;
  /* The request's field with a size, and the mount option that gets its value. */
  const char *field, *option;
};

static int create_memory(const struct memory_type *type, long long size_bytes, long long mode) {
  char size_text[32], mode_text[8];
  snprintf(size_text, sizeof size_text, "%lld", size_bytes);
  snprintf(mode_text, sizeof mode_text, "%04llo", mode);
  int context = fsopen(type->name, FSOPEN_CLOEXEC);
  bool is_ready = context >= 0 && fsconfig(context, FSCONFIG_SET_STRING, type->option, size_text, 0) == 0 &&
                  fsconfig(context, FSCONFIG_SET_STRING, "mode", mode_text, 0) == 0 &&
                  fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
  /* Use the same options as /var, where the other volumes are. */
  return is_ready ? fsmount(context, FSMOUNT_CLOEXEC, MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV) : -1;
}

static bool mount_memory(const struct memory_type *type, json_t *request,
                         struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int target = open_place(&place, problem);
  if (target < 0) return false;
  if (is_mount_point(target)) {
    /* An agent that was restarted repeats its requests, so an existing mount is not an error. */
    struct statfs status;
    return (fstatfs(target, &status) == 0 && status.f_type == type->magic) || is_occupied(&place, problem);
  }
  int mount =
      create_memory(type, number_field(request, type->field), number_field(request, "mode"));
  if (mount < 0) return fail(problem, errno, "A %s cannot be created: %s", type->name, strerror(errno));
  const int flags = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH;
  return move_mount(mount, "", target, "", flags) == 0 || fail_at(&place, problem);
}

bool mount_tmpfs(json_t *request, struct problem *problem) {
  return mount_memory(&(struct memory_type){"tmpfs", TMPFS_MAGIC, "sizeBytes", "size"}, request, problem);
}

bool mount_huge_pages(json_t *request, struct problem *problem) {
  const struct memory_type type = {"hugetlbfs", HUGETLBFS_MAGIC, "pageBytes", "pagesize"};
  return mount_memory(&type, request, problem);
}

bool mount_layers(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int target = open_place(&place, problem);
  if (target < 0) return false;
  if (is_mount_point(target)) {
    struct statfs status;
    return (fstatfs(target, &status) == 0 && status.f_type == OVERLAYFS_SUPER_MAGIC) ||
           is_occupied(&place, problem);
  }
  const char *layers = string_field(request, "layers");
  if (strchr(layers, ',')) return fail(problem, EINVAL, "The directories of layers cannot contain a comma");
  /* mount(2) takes a page of options. fsconfig(2) would take only 255 bytes. */
  char options[4096], opened[32];
  if (snprintf(options, sizeof options, "lowerdir=%s", layers) >= (int)sizeof options)
    return fail(problem, E2BIG, "The image has too many layers for a volume. Use at most 40");
  snprintf(opened, sizeof opened, "/proc/self/fd/%d", target);
  return mount("overlay", opened, "overlay", MS_RDONLY | MS_NOSUID | MS_NODEV, options) == 0 ||
         fail_at(&place, problem);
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

bool bind_opened(int source, const char *path, struct mount_attr attributes, unsigned flags,
                 struct problem *problem) {
  struct place to;
  if (!find_place(path, &to, problem)) return false;
  struct stat status;
  if (fstat(source, &status) != 0) return fail_at(&to, problem);
  int target = open_target(&to, S_ISDIR(status.st_mode), problem);
  if (target < 0) return false;
  if (is_mount_point(target))
    return is_bound(source, target, attributes.attr_set & MOUNT_ATTR_RDONLY) || is_occupied(&to, problem);
  int mount = open_tree(source, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | flags);
  if (mount < 0 || mount_setattr(mount, "", AT_EMPTY_PATH | flags, &attributes, sizeof attributes) != 0)
    return fail_at(&to, problem);
  return move_mount(mount, "", target, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0 ||
         fail_at(&to, problem);
}

bool detach(int parent, const char *name) {
  /* umount2 takes no descriptor. This path refers to the open directory, so it cannot be redirected. */
  char path[512];
  snprintf(path, sizeof path, "/proc/self/fd/%d/%s", parent, name);
  const int handed_over = hand_over_nfs(parent, name);
  const bool is_done = umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0;
  if (handed_over >= 0) close(handed_over);
  return is_done;
}

bool unmount(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int parent = open_parent(&place, problem);
  if (parent < 0) return problem->code == ENOENT;
  if (detach(parent, place.name)) return true;
  /* It is not an error if nothing is mounted there: the agent may repeat its request. */
  return errno == EINVAL || errno == ENOENT || fail_at(&place, problem);
}
