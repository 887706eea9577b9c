/*
 * Replaces the C library's functions for dynamic loading. For two fixed paths, process.dlopen() gets
 * the addons that are linked into the executable. Every other path is refused, as are the libraries
 * that glibc itself would load for name lookups and character set conversion.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>

#include "glue.h"

/* Every Node-API addon exports these two functions. These are better-sqlite3's. */
extern void *napi_register_module_v1(void *environment, void *exports);
extern int32_t node_api_module_get_api_version_v1(void);

static const char addon_path[] = "/better_sqlite3.node";
/* The addon in memory.c. */
extern void *glue_register_memory(void *environment, void *exports);
static const char memory_path[] = "/memory.node";
static char addon, memory;
static __thread const char *last_error;

void *dlopen(const char *path, int flags) {
  (void)flags;
  if (path != NULL && strcmp(path, addon_path) == 0) return &addon;
  if (path != NULL && strcmp(path, memory_path) == 0) return &memory;
  last_error = "this executable is static and loads no libraries or addons";
  return NULL;
}

void *dlsym(void *restrict handle, const char *restrict name) {
  if (handle == &memory && strcmp(name, "napi_register_module_v1") == 0) return (void *)glue_register_memory;
  if (handle == &addon && strcmp(name, "napi_register_module_v1") == 0) return (void *)napi_register_module_v1;
  if (handle == &addon && strcmp(name, "node_api_module_get_api_version_v1") == 0)
    return (void *)node_api_module_get_api_version_v1;
  last_error = "there is no such symbol: this executable is static";
  return NULL;
}

int dlclose(void *handle) {
  (void)handle;
  return 0;
}

char *dlerror(void) {
  const char *error = last_error;
  last_error = NULL;
  return (char *)error;
}

int dladdr(const void *address, Dl_info *info) {
  (void)address;
  (void)info;
  return 0;
}

/* The C library calls these functions when it loads a library itself. They refuse everything. */
void *__libc_dlopen_mode(const char *name, int mode) {
  (void)name;
  (void)mode;
  return NULL;
}

void *__libc_dlsym(void *handle, const char *name) {
  (void)handle;
  (void)name;
  return NULL;
}

void *__libc_dlvsym(void *handle, const char *name, const char *version) {
  (void)handle;
  (void)name;
  (void)version;
  return NULL;
}

int __libc_dlclose(void *handle) {
  (void)handle;
  return 0;
}
