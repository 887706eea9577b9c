/*
 * Assigns numbers (see network.h) to pods. /run/trivet/addresses has a symbolic link for each address that
 * was ever used. The link points to the owner of the address, CONTAINER/INTERFACE. After the address was
 * released, the link points to `-TIME`. A symbolic link and its target are created atomically, so a process
 * that is killed leaves no incomplete entry. After a start of the machine, the agent reserves the earlier
 * address of each pod by a link to `=UID`.
 */
#pragma once
#include "network.h"

/*
 * Opens and locks the directory. Waits while another process has the lock. Closing the descriptor releases
 * the lock. Returns -1 if it fails.
 */
int lock_addresses(struct problem *problem);

/*
 * Returns the number assigned to `owner`. If there is none, assigns a number that was never used, or else the
 * number that has been free for longest. This order makes it unlikely that connections meant for an old pod
 * reach a new one. If all numbers are in use, takes one from an owner for which `is_alive` returns false.
 * Returns 0 if it fails.
 */
unsigned take_number(int directory, const struct network *network, const char *owner,
                     bool (*is_alive)(const char *owner, void *context), void *context,
                     struct problem *problem);

/* Assigns to `owner` the number that is reserved for the pod which `arguments` (CNI_ARGS) names, if any. */
bool take_reserved(int directory, const struct network *network, const char *owner, const char *arguments,
                   struct problem *problem);

/* Returns the number assigned to `owner`; 0 if there is none. */
unsigned find_number(int directory, const struct network *network, const char *owner);

/* Releases all addresses of `owner`, including those outside of the current ranges. */
bool release_addresses(int directory, const char *owner, struct problem *problem);
