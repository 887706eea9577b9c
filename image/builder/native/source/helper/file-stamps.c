#include "file-stamps.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <sys/vfs.h>
#include <time.h>

#include "operations.h"

/* FNV-1a, followed by the last step of SplitMix64, so that sums of hashes do not cancel out. */
uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t length) {
  hash ^= 0xcbf29ce484222325;
  for (size_t at = 0; at < length; at += 1) hash = (hash ^ ((const uint8_t *)bytes)[at]) * 0x100000001b3;
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
  return hash ^ (hash >> 31);
}

uint64_t hash_status(uint64_t hash, const struct stat *status) {
  const int64_t facts[] = {(int64_t)status->st_ino, status->st_mode & S_IFMT, status->st_size,
                           status->st_mtim.tv_sec, status->st_mtim.tv_nsec};
  return hash_bytes(hash, facts, sizeof facts);
}

long long milliseconds_since(clockid_t clock, struct timespec time) {
  struct timespec now;
  clock_gettime(clock, &now);
  /* A pod can give its files any time, so the difference is limited before it is multiplied. */
  const double seconds = (double)now.tv_sec - (double)time.tv_sec;
  if (seconds > 1e9 || seconds < -1e9) return seconds > 0 ? 1000000000000 : -1000000000000;
  return (long long)seconds * 1000 + (now.tv_nsec - time.tv_nsec) / 1000000;
}

bool has_reliable_times(int file) {
  struct statfs system;
  return fstatfs(file, &system) == 0 && system.f_type != TMPFS_MAGIC;
}

bool arm_times(int file) {
  const unsigned flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  return sync_file_range(file, 0, 0, flags) == 0;
}

struct own_path path_of(int file) {
  struct own_path path;
  snprintf(path.text, sizeof path.text, "/proc/self/fd/%d", file);
  return path;
}

bool has_client_left(void) {
  struct pollfd connection = {.fd = fileno(client_output)};
  return poll(&connection, 1, 0) > 0;
}
