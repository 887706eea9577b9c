/* The helper performs the privileged operations of the agent. See "Helper" in image/builder/native/README.md. */
#pragma once

/* Serves requests until the process is terminated. Returns the exit code if it cannot start. */
int run_helper(int count, char **arguments);
