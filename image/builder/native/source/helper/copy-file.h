/* Makes one file equal to another. These functions set errno when they return false. */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

struct room {
  /* A directory on the target's disk. It must have no quota, which would hide the disk's own numbers. */
  int disk;
  /* The space that must stay free. With 0, the copy may fill the file system. */
  long long spare_bytes;
  long long written_bytes;
};

/* Fails with ENOSPC if the disk would have less than its spare room after `bytes` more. */
bool has_room(const struct room *room, long long bytes);

/* Writes only the blocks that differ, and keeps holes. Fails with ECANCELED if the client has left. */
bool copy_content(int source, int target, off_t size, struct room *room);

/* Copies the owner, extended attributes, mode and times. Both descriptors may be opened with O_PATH. */
bool copy_attributes(int source, int target, const struct stat *status);
