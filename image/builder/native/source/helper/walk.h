/* Visits a directory tree from its leaves to its root. Follows no symbolic link and enters no other mount. */
#pragma once
#include <sys/stat.h>

#include "../problem.h"

/* A file or directory of the tree, after everything in it was visited. */
struct visited {
  int parent;
  const char *name;
  /* Opened with O_PATH. */
  int file;
  struct stat status;
};

struct visitor {
  bool (*visit)(const struct visited *visited, const void *context, struct problem *problem);
  const void *context;
  /* Whether a mount in the tree is skipped. Otherwise, the walk fails there with EBUSY. */
  bool skips_mounts;
  /* Whether a mount in the tree is unmounted. The walk then visits the file that the mount has covered. */
  bool unmounts;
  /*
   * Called instead of entering a directory that is too deep in the tree. Default: the walk fails there with
   * ENAMETOOLONG.
   */
  bool (*visit_deep)(int parent, const char *name, const void *context, struct problem *problem);
};

/* A `visit_deep` that leaves the directory out. */
bool skip_deep(int parent, const char *name, const void *context, struct problem *problem);

/* Files that disappear during the walk are skipped. Stops at the first problem. */
bool walk(int parent, const char *name, const struct visitor *visitor, struct problem *problem);

/* Like walk(), for a tree whose root is already open (O_PATH). The root may be a mount; its parent is -1. */
bool walk_opened(int root, const char *name, const struct visitor *visitor, struct problem *problem);
