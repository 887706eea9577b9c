#include "walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "mounts.h"

/* Limits the recursion, because a pod can nest directories as deep as it likes. */
enum { max_levels = 4000 };

static bool walk_level(int parent, const char *name, const struct visitor *visitor, int level,
                       struct problem *problem);

static bool fail_on(const char *name, struct problem *problem) {
  return fail(problem, errno, "\"%s\" in the directory tree: %s", name, strerror(errno));
}

static bool walk_entries(const struct visited *visited, const struct visitor *visitor, int level,
                         struct problem *problem) {
  if (level == max_levels && visitor->visit_deep != NULL)
    return visitor->visit_deep(visited->parent, visited->name, visitor->context, problem);
  if (level == max_levels)
    return fail(problem, ENAMETOOLONG, "The directory tree has more than %d levels", max_levels);
  DIR *entries = fdopendir(openat(visited->file, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (entries == NULL) return fail_on(visited->name, problem);
  bool is_done = true;
  for (struct dirent *entry = readdir(entries); is_done && entry != NULL; entry = readdir(entries)) {
    if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
    is_done = walk_level(dirfd(entries), entry->d_name, visitor, level + 1, problem);
  }
  closedir(entries);
  return is_done;
}

/* Visits a file, or a directory after its entries, and closes it. */
static bool finish(struct visited *visited, const struct visitor *visitor, int level,
                   struct problem *problem) {
  bool is_done = fstat(visited->file, &visited->status) == 0 || fail_on(visited->name, problem);
  if (is_done && S_ISDIR(visited->status.st_mode)) {
    is_done = walk_entries(visited, visitor, level, problem);
  }
  if (is_done) is_done = visitor->visit(visited, visitor->context, problem) || problem->code == ENOENT;
  close(visited->file);
  return is_done;
}

static bool walk_level(int parent, const char *name, const struct visitor *visitor, int level,
                       struct problem *problem) {
  /* With these flags, openat2 opens a symbolic link itself, not its target. */
  const struct open_how how = {.flags = O_PATH | O_NOFOLLOW | O_CLOEXEC,
                               .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV};
  struct visited visited = {.parent = parent, .name = name};
  do {
    visited.file = (int)syscall(SYS_openat2, parent, name, &how, sizeof how);
  } while (visited.file < 0 && errno == EXDEV && visitor->unmounts && detach(parent, name));
  if (visited.file < 0 && errno == ENOENT) return true;
  if (visited.file < 0 && errno == EXDEV) {
    return visitor->skips_mounts ||
           fail(problem, EBUSY, "Something is mounted at \"%s\". Unmount it first", name);
  }
  if (visited.file < 0) return fail_on(name, problem);
  return finish(&visited, visitor, level, problem);
}

bool walk(int parent, const char *name, const struct visitor *visitor, struct problem *problem) {
  return walk_level(parent, name, visitor, 0, problem);
}

bool walk_opened(int root, const char *name, const struct visitor *visitor, struct problem *problem) {
  struct visited visited = {.parent = -1, .name = name, .file = root};
  return finish(&visited, visitor, 0, problem);
}

bool skip_deep(int parent, const char *name, const void *context, struct problem *problem) {
  (void)parent;
  (void)name;
  (void)context;
  (void)problem;
  return true;
}
