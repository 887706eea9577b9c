/* Tells from the times of a file whether it was written, for copies and fingerprints. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <time.h>

/* Continues a hash. It tells files apart, and is no defence against their owner. */
uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t length);

/* Continues a hash with the inode, type, size and modification time of a file. */
uint64_t hash_status(uint64_t hash, const struct stat *status);

/* Negative for a time in the future. */
long long milliseconds_since(clockid_t clock, struct timespec time);

/* Whether `arm_times` works on the file system of this descriptor. */
bool has_reliable_times(int file);

/*
 * Makes the next write to mapped memory change the times of an open file. The kernel sets them only when a
 * clean page becomes dirty, so this writes the dirty pages to the disk.
 */
bool arm_times(int file);

/* A path that leads to the file of an O_PATH descriptor, even if that is a symbolic link. */
struct own_path {
  char text[32];
};
struct own_path path_of(int file);

/* Whether the client has closed its connection, so that long work can end. */
bool has_client_left(void);
