/* The writable layers that containers keep when they restart. Each has the folders `fs` and `work`. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"
#include "walk.h"

/* No process has survived, but Apache, Rails and others refuse to start beside the file of a dead one. */
static bool remove_pid_file(const struct visited *visited, const void *context, struct problem *problem) {
  (void)context, (void)problem;
  enum { max_pid_bytes = 16 };
  const bool is_named = strcmp(visited->name, "pid") == 0 || fnmatch("*.pid", visited->name, 0) == 0;
  if (is_named && S_ISREG(visited->status.st_mode) && visited->status.st_size <= max_pid_bytes)
    unlinkat(visited->parent, visited->name, 0);
  return true;
}

/* Replaces an empty folder of the snapshot by a link to the kept one. */
static bool link_folder(int layer, const char *path, int snapshot, const char *name) {
  struct stat status;
  char target[PATH_MAX];
  errno = ENAMETOOLONG;
  if (snprintf(target, sizeof target, "%s/%s", path, name) >= (int)sizeof target) return false;
  if (fstatat(snapshot, name, &status, AT_SYMLINK_NOFOLLOW) != 0) return false;
  if (S_ISLNK(status.st_mode)) return true;
  /* The owner and mode of `fs` become those of the container's root directory. */
  if (mkdirat(layer, name, 0700) != 0 && errno != EEXIST) return false;
  if (fchownat(layer, name, status.st_uid, status.st_gid, AT_SYMLINK_NOFOLLOW) != 0) return false;
  if (fchmodat(layer, name, status.st_mode & 07777, 0) != 0) return false;
  /* A mount leaves the empty folder `work/work`. */
  if (strcmp(name, "work") == 0) unlinkat(snapshot, "work/work", AT_REMOVEDIR);
  return unlinkat(snapshot, name, AT_REMOVEDIR) == 0 && symlinkat(target, snapshot, name) == 0;
}

bool keep_layer(json_t *request, struct problem *problem) {
  const char *path = string_field(request, "path"), *of_engine = string_field(request, "snapshot");
  static const char parent[] = "/io.containerd.snapshotter.v1.overlayfs/snapshots/";
  const char *number = strstr(of_engine, parent);
  if (number != NULL) number += sizeof parent - 1;
  if (number == NULL || number[0] == '\0' || number[strspn(number, "0123456789")] != '\0')
    return fail(problem, EINVAL, "keepLayer: \"snapshot\" must be a directory of containerd's overlayfs");
  struct place place;
  if (!find_place(path, &place, problem)) return false;
  const int layer = open_place(&place, problem);
  if (layer < 0) return false;
  const int snapshot = open(of_engine, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (snapshot < 0 || !link_folder(layer, path, snapshot, "fs") || !link_folder(layer, path, snapshot, "work"))
    return fail(problem, errno, "%s cannot become the layer of %s: %s", path, of_engine, strerror(errno));
  const struct visitor visitor = {.visit = remove_pid_file, .skips_mounts = true, .visit_deep = skip_deep};
  return walk(layer, "fs", &visitor, problem);
}

struct listing {
  time_t now;
  long long max_seconds;
  size_t prefix_bytes;
};

/* Returns the length of the path; 0 if it is unknown. */
static size_t path_of(int file, char path[PATH_MAX]) {
  char link[40];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  const ssize_t length = readlink(link, path, PATH_MAX - 1);
  path[length > 0 ? length : 0] = '\0';
  return strlen(path);
}

static bool add_written(const struct visited *visited, const void *context, struct problem *problem) {
  (void)problem;
  const struct listing *listing = context;
  const long long age = listing->now - visited->status.st_mtime;
  if (!S_ISREG(visited->status.st_mode) || visited->status.st_size == 0) return true;
  if (age < 0 || age > listing->max_seconds) return true;
  char path[PATH_MAX];
  const size_t length = path_of(visited->file, path), used = strlen(answer_text);
  if (length > listing->prefix_bytes && strchr(path, '\n') == NULL && used + length + 32 < max_answer_text)
    sprintf(answer_text + used, "%lld %s\n", age, path + listing->prefix_bytes);
  return true;
}

/* Files that do not fit the answer are left out. */
bool list_written(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  const int root = open_place(&place, problem);
  if (root < 0) return false;
  char path[PATH_MAX];
  const struct listing listing = {time(NULL), number_field(request, "seconds"), path_of(root, path)};
  const struct visitor visitor = {
      .visit = add_written, .context = &listing, .skips_mounts = true, .visit_deep = skip_deep};
  return walk_opened(root, place.name, &visitor, problem);
}
