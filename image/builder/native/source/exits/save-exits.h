/* Saves the exit codes of containers that end while containerd is down or starting. */
#pragma once

/*
 * Asks the shim of each bundle in `bundles` to report the end of its task, and returns. For two minutes, a
 * child process writes each answer unchanged to a file in `answers` that has the container's ID as its name.
 */
int save_exits(const char *bundles, const char *answers);
