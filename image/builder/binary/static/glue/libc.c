/*
 * Replaces functions that Node imports from the C library: tzset(), which needs an extra step in this
 * executable, and old functions that the static library lacks.
 */
#define _GNU_SOURCE
#include <sys/stat.h>
#include <time.h>

#include "glue.h"

/*
 * Node calls this function instead of tzset(). Node has its own copies of tzname and timezone, which must be
 * updated. Node and the C library cannot share these variables, because on arm64 parts of the library access them
 * by section anchors, not by symbol.
 */
void glue_tzset(void) {
  tzset();
  node_time_zone_names[0] = __tzname[0];
  node_time_zone_names[1] = __tzname[1];
  node_time_zone_offset[0] = __timezone;
}

/*
 * Older C libraries had these names for stat(), lstat() and fstat(), and Node still imports them. Today, only
 * libc.so provides them.
 */
int __xstat(int version, const char *path, struct stat *status) {
  (void)version;
  return stat(path, status);
}

int __lxstat(int version, const char *path, struct stat *status) {
  (void)version;
  return lstat(path, status);
}

int __fxstat(int version, int file, struct stat *status) {
  (void)version;
  return fstat(file, status);
}

int __xstat64(int version, const char *path, struct stat64 *status) {
  (void)version;
  return stat64(path, status);
}

int __lxstat64(int version, const char *path, struct stat64 *status) {
  (void)version;
  return lstat64(path, status);
}

int __fxstat64(int version, int file, struct stat64 *status) {
  (void)version;
  return fstat64(file, status);
}
