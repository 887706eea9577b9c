/* Opens the root file system of the slot that is not running. */
#pragma once
#include "../json.h"
#include "../problem.h"

/*
 * Returns a descriptor of the file system's top directory, or -1. dm-verity checks each block, and a damaged
 * one gives EIO. The mount has no path, so the kernel frees the slot when the last descriptor is closed.
 */
int open_slot(json_t *slot, struct problem *problem);
