/* Runs a program with few capabilities, and waits for its end. */
#pragma once
#include "../problem.h"

struct program {
  const char *name;
  /* The first path that exists is used. */
  const char *paths[3];
  char *const *arguments;
  /* A program for disks has no time limit, and also gets CAP_SYS_ADMIN. */
  bool is_for_disks;
  /* The highest exit code that means success. */
  int max_code;
  /* Whether the answer gets the exit code, a line break, and the beginning of the output. */
  bool answers_with_output;
  /* The path of the network namespace in which it runs. NULL: the helper's own. */
  const char *namespace;
};

bool run_program(const struct program *program, const char *input, struct problem *problem);
