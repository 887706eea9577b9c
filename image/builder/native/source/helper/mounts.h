/* The steps of mounting that several operations share. */
#pragma once
#include <sys/mount.h>

#include "../problem.h"

/*
 * Mounts an open file or directory at `target`, a path of a request. `flags` is AT_RECURSIVE to include the
 * mounts below the source, otherwise 0.
 */
bool bind_opened(int source, const char *target, struct mount_attr attributes, unsigned flags,
                 struct problem *problem);

/* Unmounts an entry of an open directory at once, even if a process uses it. Sets errno if it fails. */
bool detach(int parent, const char *name);
