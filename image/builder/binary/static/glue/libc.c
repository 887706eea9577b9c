/* Old functions that Node imports from the C library, and that the static library lacks. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>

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

int __fxstatat64(int version, int directory, const char *path, struct stat64 *status, int flags) {
  (void)version;
  return fstatat64(directory, path, status, flags);
}

/* Node has a slot for this function, but none of the relocations that a call would need. */
void *__tls_get_addr(void *index) {
  (void)index;
  abort();
}
