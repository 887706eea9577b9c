/* Resets a machine whose disk hangs under a replicated volume that it writes to. */
#pragma once

/* Returns only if `seconds` is invalid. `root` is "", or a directory with a test's `proc`, `sys` and `dev`. */
int guard_disks(const char *seconds, const char *root);
