/* Opens paths of requests. Refuses symbolic links and `..`, so no path leads out of the allowed directory. */
#pragma once
#include "../problem.h"

/* Paths of requests must be below `pods` or `kubelet` (may be NULL), and cgroups below `cgroups`/kubepods. */
void set_directories(const char *pods, const char *kubelet, const char *cgroups);

/* A path of a request, split at its last slash. Both parts are relative to the open `directory`. */
struct place {
  int directory;
  char path[4096];
  /* The path of the parent directory; "." if that is `directory` itself. */
  char parent[4096];
  const char *name;
  /* As in the request, for messages. */
  const char *shown;
};

/* Checks that a path is below the pods' or the kubelet's directory, and opens this directory. */
bool find_place(const char *path, struct place *place, struct problem *problem);

/* Like find_place(), but for a cgroup, which must be `/kubepods` or below it. */
bool find_cgroup(const char *path, struct place *place, struct problem *problem);

/*
 * Opens a path with openat2(2). Follows no symbolic link, and does not leave `directory`. Returns -1 and sets
 * errno if it fails.
 */
int open_beneath(int directory, const char *path, int flags);

/* These functions open the place, or its parent directory, with O_PATH. They return -1 on failure. */
int open_place(const struct place *place, struct problem *problem);
int open_parent(const struct place *place, struct problem *problem);

/* Fills in the problem from errno, after an operation on this place failed. Returns false. */
bool fail_at(const struct place *place, struct problem *problem);
