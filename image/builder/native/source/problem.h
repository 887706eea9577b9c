/* An operation that failed: a code for programs and a sentence for people. */
#pragma once
#include <stdbool.h>

struct problem {
  /* An error code of CNI in the plugins, an errno in the helper. */
  int code;
  char message[1024];
};

/* Fills in the problem, and returns false so that a function can end with `return fail(…)`. */
__attribute__((format(printf, 3, 4))) bool fail(struct problem *problem, int code, const char *format, ...);
