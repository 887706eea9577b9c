/*
 * The main function of the executable. It does the dynamic loader's work for Node's program, and then calls Node's
 * main(). At this point, the C library is already initialized, as in any static program.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>

#include "glue.h"

/* Two thread-local objects of libstdc++ that Node reads by their distance from the thread pointer. */
extern __thread void *_ZSt15__once_callable;
extern __thread void (*_ZSt11__once_call)(void);

static void fill_slots(void) {
  for (const struct slot *slot = glue_slots; slot < glue_slots_end; slot++)
    *(uintptr_t *)slot->place = slot->value;
  char *thread = __builtin_thread_pointer();
  *node_once_callable_offset = (char *)&_ZSt15__once_callable - thread;
  *node_once_call_offset = (char *)&_ZSt11__once_call - thread;
}

/* Write-protects the memory that only the loader writes (RELRO), in whole pages, as a real loader does. */
static void protect(void) {
  uintptr_t page = getauxval(AT_PAGESZ);
  uintptr_t start = (uintptr_t)node_read_only_start & -page;
  uintptr_t end = (uintptr_t)node_read_only_end & -page;
  if (end > start) mprotect((void *)start, end - start, PROT_READ);
}

/* V8 would otherwise crash with a stack trace, before any of our code runs. */
static void require_executable_memory(void) {
  const char *options = getenv("NODE_OPTIONS");
  if (options != NULL && strstr(options, "--jitless") != NULL) return;
  void *page = mmap(NULL, 1, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page != MAP_FAILED) munmap(page, 1);
  else if (errno == EACCES || errno == EPERM) {
    fputs("trivet: This system forbids executable memory, which Trivet needs. If SELinux is the cause, run "
          "\"setenforce 0\", and set SELINUX=permissive in /etc/selinux/config.\n",
          stderr);
    exit(1);
  }
}

static void finish_node(void) {
  for (void (**function)(void) = node_fini_array_end; function > node_fini_array;) (*--function)();
}

int main(int argc, char **argv, char **environment) {
  require_executable_memory();
  fill_slots();
  protect();
  atexit(finish_node);
  for (void (**function)(int, char **, char **) = node_init_array; function < node_init_array_end; function++)
    (*function)(argc, argv, environment);
  return node_main(argc, argv, environment);
}
