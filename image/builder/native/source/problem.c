#include "problem.h"

#include <stdarg.h>
#include <stdio.h>

bool fail(struct problem *problem, int code, const char *format, ...) {
  va_list values;
  va_start(values, format);
  problem->code = code;
  vsnprintf(problem->message, sizeof problem->message, format, values);
  va_end(values);
  return false;
}
