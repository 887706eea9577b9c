/*
 * Floating addresses in the kernel. They are on `lo` with the scope `host`. So the kernel answers ARP for
 * them but never chooses one as a source, and network managers leave them alone. An IPv6 address cannot have
 * that scope, and is marked as deprecated instead.
 */
#pragma once
#include "neighbours.h"

/* Adds the address, or renews its lifetime. Returns 0 or an errno. */
int hold_address(ip_address address, unsigned lifetime_seconds);
void drop_address(ip_address address);
bool is_address_held(ip_address address);
