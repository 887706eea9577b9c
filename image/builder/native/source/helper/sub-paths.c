/*
 * Mounts the `subPath` of a volume. Containers can write to the volume, even during this operation. So links
 * are resolved first, and the result is then opened below the volume without following any link. Messages
 * contain no path of the node, because the pod's status shows them.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mounts.h"
#include "operations.h"
#include "paths.h"

struct volume {
  /* Contains no symbolic link. */
  char path[PATH_MAX];
  int directory;
  struct stat status;
};

/* Opens the first `length` characters of `below`. Fails with EXDEV if they lead out of the volume. */
static int open_inside(const struct volume *volume, const char *below, int length) {
  char whole[2 * PATH_MAX + 1], resolved[PATH_MAX];
  snprintf(whole, sizeof whole, "%s/%.*s", volume->path, length, below);
  if (realpath(whole, resolved) == NULL) return -1;
  if (strcmp(resolved, volume->path) == 0) return volume->directory;
  const size_t top = strcmp(volume->path, "/") == 0 ? 0 : strlen(volume->path);
  if (strncmp(resolved, volume->path, top) == 0 && resolved[top] == '/')
    return open_beneath(volume->directory, resolved + top + 1, O_PATH);
  errno = EXDEV;
  return -1;
}

/* Creates missing directories with the volume's mode, so that the same users can write to them. */
static int open_or_create(const struct volume *volume, const char *below) {
  int file = volume->directory;
  for (const char *part = below; file >= 0 && *part != '\0';) {
    const char *end = strchrnul(part, '/');
    const int parent = file;
    file = open_inside(volume, below, (int)(end - below));
    if (file < 0 && errno == ENOENT) {
      char name[PATH_MAX];
      snprintf(name, sizeof name, "%.*s", (int)(end - part), part);
      if (mkdirat(parent, name, volume->status.st_mode & 07777) != 0 && errno != EEXIST) return -1;
      file = open_inside(volume, below, (int)(end - below));
    }
    part = end + (*end == '/');
  }
  return file;
}

bool bind_sub_path(json_t *request, struct problem *problem) {
  const char *below = string_field(request, "subPath");
  if (strlen(below) >= PATH_MAX) return fail(problem, ENAMETOOLONG, "%s", strerror(ENAMETOOLONG));
  struct volume volume;
  const bool exists = realpath(string_field(request, "volume"), volume.path) != NULL;
  volume.directory = exists ? open(volume.path, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
  if (volume.directory < 0 || fstat(volume.directory, &volume.status) != 0)
    return fail(problem, errno, "the volume cannot be opened: %s", strerror(errno));
  int source = open_or_create(&volume, below);
  if (source < 0 && errno == EXDEV) return fail(problem, EXDEV, "a symbolic link leads out of the volume");
  if (source < 0) return fail(problem, errno, "%s", strerror(errno));
  /* Later mounts in the source appear here, for `HostToContainer`. Unmounting here leaves the source alone. */
  const struct mount_attr attributes = {.propagation = MS_SLAVE};
  return bind_opened(source, string_field(request, "target"), attributes, 0, problem);
}
