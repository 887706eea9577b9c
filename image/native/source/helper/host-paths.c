/*
 * Checks the paths of hostPath volumes, which can be anywhere on the machine. The agent cannot do this,
 * because /home, /tmp and /dev in its sandbox are not the ones that containerd sees.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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
    {"BlockDevice", S_IFBLK, "block device"},
};

static bool create_file(const char *path, struct problem *problem) {
  int file = open(path, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0644);
  return file >= 0 || errno == EEXIST ||
         fail(problem, errno, "hostPath: the file %.500s cannot be created: %s", path, strerror(errno));
}

bool check_host_path(const struct json *request, struct problem *problem) {
  const char *path = json_member(request, "path")->string, *name = json_member(request, "type")->string;
  const size_t count = sizeof types / sizeof types[0];
  size_t index = 0;
  while (index < count && strcmp(types[index].name, name) != 0) index += 1;
  if (index == count) return fail(problem, EINVAL, "hostPath has no type \"%.100s\"", name);
  const struct type *type = &types[index];
  struct stat status;
  if (stat(path, &status) == 0) {
    return (status.st_mode & S_IFMT) == type->kind ||
           fail(problem, EINVAL, "hostPath type check failed: %.500s is not a %s", path, type->shown);
  }
  /* containerd itself creates a missing directory. */
  if (errno == ENOENT && strcmp(name, "DirectoryOrCreate") == 0) return true;
  if (errno == ENOENT && strcmp(name, "FileOrCreate") == 0) return create_file(path, problem);
  return fail(problem, errno, "hostPath type check failed: %.500s: %s", path, strerror(errno));
}
