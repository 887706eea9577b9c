/*
 * Creates directories in places where the agent has no write permission. Also moves, removes and measures
 * trees that contain other users' files.
 */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mounts.h"
#include "operations.h"
#include "paths.h"
#include "walk.h"

bool make_directory(json_t *request, struct problem *problem) {
  const mode_t mode = (mode_t)number_field(request, "mode");
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int directory = place.directory;
  char *next = place.path;
  while (next != NULL) {
    const char *name = strsep(&next, "/");
    if (mkdirat(directory, name, mode) != 0 && errno != EEXIST) return fail_at(&place, problem);
    directory = open_beneath(directory, name, O_PATH | O_DIRECTORY);
    if (directory < 0) return fail_at(&place, problem);
  }
  return true;
}

struct removal {
  /* The top of the tree. */
  int top;
  /* The number of directories that were moved to the top, because they were too deep. */
  int *moved;
  /* The parent of a top that stays as an empty directory; otherwise -1. */
  int kept_in;
};

static bool remove_visited(const struct visited *visited, const void *context, struct problem *problem) {
  if (visited->parent == ((const struct removal *)context)->kept_in) return true;
  if (unlinkat(visited->parent, visited->name, S_ISDIR(visited->status.st_mode) ? AT_REMOVEDIR : 0) == 0)
    return true;
  return fail(problem, errno, "\"%s\" cannot be removed: %s", visited->name, strerror(errno));
}

/* Moves a directory to the top of the tree, where the next walk removes it. */
static bool lift(int parent, const char *name, const void *context, struct problem *problem) {
  const struct removal *removal = context;
  char lifted[32];
  do {
    *removal->moved += 1;
    snprintf(lifted, sizeof lifted, ".removed-%d", *removal->moved);
    if (renameat(parent, name, removal->top, lifted) == 0) return true;
    /* Try the next name if the pod already has a file with this name. */
  } while (errno == EEXIST || errno == ENOTEMPTY || errno == ENOTDIR);
  return fail(problem, errno, "\"%s\" cannot be moved: %s", name, strerror(errno));
}

bool erase_tree(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int parent = open_parent(&place, problem);
  if (parent < 0) return problem->code == ENOENT;
  const bool unmounts = has_flag(request, "unmount");
  while (unmounts && detach(parent, place.name)) continue;
  int moved, top = open_beneath(parent, place.name, O_PATH);
  const bool keeps_top = has_flag(request, "keepsTop");
  const struct removal removal = {.top = top, .moved = &moved, .kept_in = keeps_top ? parent : -1};
  const struct visitor visitor = {
      .visit = remove_visited, .context = &removal, .unmounts = unmounts, .visit_deep = lift};
  bool is_done;
  do {
    moved = 0;
    is_done = walk(parent, place.name, &visitor, problem);
    /*
     * The walk may have moved a directory to the top after it had read the top's entries. That directory has
     * not been removed yet, so repeat the walk.
     */
  } while (moved > 0 && (is_done ? keeps_top : problem->code == ENOTEMPTY));
  return is_done;
}

/* `path` is relative to the pods' directory. */
static bool has_volumes(const char *path) {
  static const char *const folders[] = {"claims",         "replicas",         "trash",
                                        "disks/*/claims", "disks/*/replicas", "disks/*/trash"};
  for (size_t index = 0; index < sizeof folders / sizeof folders[0]; index += 1)
    if (fnmatch(folders[index], path, FNM_PATHNAME | FNM_LEADING_DIR) == 0) return true;
  return strcmp(path, "disks") == 0 || fnmatch("disks/*", path, FNM_PATHNAME) == 0;
}

bool remove_tree(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  if (has_volumes(place.path))
    return fail(problem, EPERM, "%.500s has the data of volumes, which only \"erase\" removes", place.shown);
  return erase_tree(request, problem);
}

/* Renames durably. It never replaces the target. */
bool move_tree(json_t *request, struct problem *problem) {
  struct place source, target;
  if (!find_place(string_field(request, "source"), &source, problem) ||
      !find_place(string_field(request, "target"), &target, problem))
    return false;
  int from = open_beneath(source.directory, source.parent, O_RDONLY | O_DIRECTORY);
  if (from < 0) return fail_at(&source, problem);
  int to = open_beneath(target.directory, target.parent, O_RDONLY | O_DIRECTORY);
  if (to < 0) return fail_at(&target, problem);
  if (renameat2(from, source.name, to, target.name, RENAME_NOREPLACE) != 0)
    return fail_at(errno == EEXIST ? &target : &source, problem);
  return (fsync(to) == 0 && fsync(from) == 0) || fail_at(&target, problem);
}

static bool add_size(const struct visited *visited, const void *context, struct problem *problem) {
  (void)context;
  (void)problem;
  measured_bytes += (long long)visited->status.st_blocks * 512;
  measured_files += 1;
  return true;
}

/* The disk space of a file or a tree. Very deep directories and other mounts do not count. */
bool measure(json_t *request, struct problem *problem) {
  struct place place;
  measured_bytes = 0;
  measured_files = 0;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int file = open_place(&place, problem);
  if (file < 0) return problem->code == ENOENT;
  const struct visitor visitor = {.visit = add_size, .skips_mounts = true, .visit_deep = skip_deep};
  return walk_opened(file, place.name, &visitor, problem);
}
