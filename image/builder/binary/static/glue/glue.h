/*
 * Addresses in Node's program, and tables that the build generates for the glue. Node was linked for a
 * dynamic loader, and the build fixes its addresses. The glue and the static libraries are a second program, at addresses
 * above Node's, which does the loader's work.
 */
#ifndef GLUE_H
#define GLUE_H

#include <stddef.h>
#include <stdint.h>

/* A place in Node's memory, and the address to write there. relocations.S lists all slots. */
struct slot {
  uintptr_t place;
  uintptr_t value;
};

extern const struct slot glue_slots[];
extern const struct slot glue_slots_end[];

/* Addresses in Node's program, defined in node-symbols.ld. */
extern int node_main(int argc, char **argv, char **environment);
extern void (*node_init_array[])(int argc, char **argv, char **environment);
extern void (*node_init_array_end[])(int argc, char **argv, char **environment);
extern void (*node_fini_array[])(void);
extern void (*node_fini_array_end[])(void);
extern char node_text_start[];
extern char node_text_end[];
extern char node_exception_frames[];
extern char node_read_only_start[];
extern char node_read_only_end[];
extern intptr_t node_once_callable_offset[1];
extern intptr_t node_once_call_offset[1];

#endif
