#include "paths.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char *pods_directory, *kubelet_directory, *cgroups_directory;

void set_directories(const char *pods, const char *kubelet, const char *cgroups) {
  pods_directory = pods;
  kubelet_directory = kubelet;
  cgroups_directory = cgroups;
}

static bool has_plain_parts(const char *path) {
  for (const char *part = path; part != NULL; part = strchr(part, '/')) {
    if (*part == '/') part += 1;
    size_t length = strcspn(part, "/");
    if (length == 0 || strncmp(part, ".", length) == 0 || (length == 2 && strncmp(part, "..", 2) == 0))
      return false;
  }
  return true;
}

/* `path` is relative to `directory`, and its parts are plain names. */
static bool split(const char *directory, const char *path, struct place *place, struct problem *problem) {
  if (strlen(path) >= sizeof place->path)
    return fail(problem, ENAMETOOLONG, "The path %.200s… is too long", path);
  strcpy(place->path, path);
  strcpy(place->parent, path);
  char *slash = strrchr(place->parent, '/');
  if (slash != NULL) *slash = '\0';
  else strcpy(place->parent, ".");
  const char *last = strrchr(place->path, '/');
  place->name = last == NULL ? place->path : last + 1;
  place->directory = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
  return place->directory >= 0 ||
         fail(problem, errno, "The directory %s cannot be opened: %s", directory, strerror(errno));
}

static bool is_below(const char *directory, const char *path) {
  return directory != NULL && strncmp(path, directory, strlen(directory)) == 0 &&
         path[strlen(directory)] == '/';
}

bool find_place(const char *path, struct place *place, struct problem *problem) {
  const char *directory = is_below(kubelet_directory, path) ? kubelet_directory : pods_directory;
  size_t length = strlen(directory);
  place->shown = path;
  if (!is_below(directory, path) || !has_plain_parts(path + length + 1)) {
    return fail(problem, EINVAL,
                "The path %.300s is not below %s, or one of its parts is empty, \".\" or \"..\"", path,
                directory);
  }
  return split(directory, path + length + 1, place, problem);
}

bool find_cgroup(const char *path, struct place *place, struct problem *problem) {
  static const char top[] = "/kubepods";
  const size_t length = sizeof top - 1;
  place->shown = path;
  if (strncmp(path, top, length) != 0 || (path[length] != '/' && path[length] != '\0') ||
      !has_plain_parts(path + 1)) {
    return fail(problem, EINVAL,
                "The cgroup %.300s must be /kubepods or below it, and no part of it may be empty, "
                "\".\" or \"..\"",
                path);
  }
  return split(cgroups_directory, path + 1, place, problem);
}

int open_beneath(int directory, const char *path, int flags) {
  const struct open_how how = {.flags = (unsigned)flags | O_CLOEXEC,
                               .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
  return (int)syscall(SYS_openat2, directory, path, &how, sizeof how);
}

bool fail_at(const struct place *place, struct problem *problem) {
  if (errno == ELOOP)
    return fail(problem, ELOOP, "%.500s leads through a symbolic link, which is not allowed", place->shown);
  return fail(problem, errno, "%.500s: %s", place->shown, strerror(errno));
}

int open_place(const struct place *place, struct problem *problem) {
  int file = open_beneath(place->directory, place->path, O_PATH);
  if (file < 0) fail_at(place, problem);
  return file;
}

int open_parent(const struct place *place, struct problem *problem) {
  int directory = open_beneath(place->directory, place->parent, O_PATH | O_DIRECTORY);
  if (directory < 0) fail_at(place, problem);
  return directory;
}
