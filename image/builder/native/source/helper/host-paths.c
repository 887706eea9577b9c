/*
 * Checks and mounts the paths of volumes that can be anywhere on the machine. The agent cannot do this,
 * because /home, /tmp and /dev in its sandbox are not the ones that containerd sees.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mounts.h"
#include "operations.h"

struct type {
  const char *name;
  mode_t kind;
  const char *shown;
};

/* The values of `hostPath.type`. */
static const struct type types[] = {
    {"Directory", S_IFDIR, "directory"},         {"DirectoryOrCreate", S_IFDIR, "directory"},
    {"File", S_IFREG, "file"},                   {"FileOrCreate", S_IFREG, "file"},
    {"Socket", S_IFSOCK, "socket"},              {"CharDevice", S_IFCHR, "character device"},
    {"BlockDevice", S_IFBLK, "block device"},    {"", 0, "file of any kind"},
};

static bool create_file(const char *path, struct problem *problem) {
  int file = open(path, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0644);
  return file >= 0 || errno == EEXIST ||
         fail(problem, errno, "hostPath: the file %.500s cannot be created: %s", path, strerror(errno));
}

static bool create_directories(const char *path, struct problem *problem) {
  char part[PATH_MAX];
  for (const char *end = path; *end != '\0';) {
    end = strchrnul(end + 1, '/');
    snprintf(part, sizeof part, "%.*s", (int)(end - path), path);
    if (mkdir(part, 0755) != 0 && errno != EEXIST)
      return fail(problem, errno, "hostPath: %.500s is missing, and cannot be created: %s", path,
                  strerror(errno));
  }
  return true;
}

bool check_host_path(json_t *request, struct problem *problem) {
  const char *path = string_field(request, "path"), *name = string_field(request, "type");
  const size_t count = sizeof types / sizeof types[0];
  size_t index = 0;
  while (index < count && strcmp(types[index].name, name) != 0) index += 1;
  if (index == count) return fail(problem, EINVAL, "hostPath has no type \"%.100s\"", name);
  const struct type *type = &types[index];
  struct stat status;
  if (stat(path, &status) == 0) {
    return type->kind == 0 || (status.st_mode & S_IFMT) == type->kind ||
           fail(problem, EINVAL, "hostPath type check failed: %.500s is not a %s", path, type->shown);
  }
  if (errno == ENOENT && (type->kind == 0 || strcmp(name, "DirectoryOrCreate") == 0))
    return create_directories(path, problem);
  if (errno == ENOENT && strcmp(name, "FileOrCreate") == 0) return create_file(path, problem);
  return fail(problem, errno, "hostPath type check failed: %.500s: %s", path, strerror(errno));
}

/* The options of a bind mount. Each clears some attributes, and then sets others. */
static const struct {
  const char *name;
  unsigned clear, set, flags;
} options[] = {
    {"ro", 0, MOUNT_ATTR_RDONLY, 0},
    {"rro", 0, MOUNT_ATTR_RDONLY, AT_RECURSIVE},
    {"noexec", 0, MOUNT_ATTR_NOEXEC, 0},
    {"nosuid", 0, MOUNT_ATTR_NOSUID, 0},
    {"nodev", 0, MOUNT_ATTR_NODEV, 0},
    {"nodiratime", 0, MOUNT_ATTR_NODIRATIME, 0},
    {"noatime", MOUNT_ATTR__ATIME, MOUNT_ATTR_NOATIME, 0},
    {"relatime", MOUNT_ATTR__ATIME, MOUNT_ATTR_RELATIME, 0},
    {"strictatime", MOUNT_ATTR__ATIME, MOUNT_ATTR_STRICTATIME, 0},
};

bool bind_host_path(json_t *request, struct problem *problem) {
  struct mount_attr attributes = {.propagation = MS_PRIVATE};
  unsigned flags = 0;
  for (const char *rest = string_field(request, "options"); *rest != '\0';) {
    const size_t length = strcspn(rest, ","), count = sizeof options / sizeof options[0];
    size_t at = 0;
    while (at < count && (strlen(options[at].name) != length || strncmp(options[at].name, rest, length) != 0))
      at += 1;
    if (at == count) return fail(problem, EINVAL, "A bind mount has no option \"%.*s\"", (int)length, rest);
    attributes.attr_clr |= options[at].clear;
    attributes.attr_set = (attributes.attr_set & ~options[at].clear) | options[at].set;
    flags |= options[at].flags;
    rest += length + (rest[length] == ',');
  }
  const char *path = string_field(request, "source");
  int source = open(path, O_PATH | O_CLOEXEC);
  if (source < 0) return fail(problem, errno, "%.500s: %s", path, strerror(errno));
  return bind_opened(source, string_field(request, "target"), attributes, flags, problem);
}
