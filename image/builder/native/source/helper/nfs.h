/* Keeps an NFS server that does not answer from blocking the helper. */
#pragma once

/*
 * Call this before unmounting an entry of an open directory, and close the result afterwards. If the entry is
 * an NFS mount, another process becomes its last user, and waits for the server. Otherwise returns -1.
 */
int hand_over_nfs(int parent, const char *name);
