/* The settings of the node's kernel that pods depend on. */
#pragma once
#include "network.h"

/* Returns 0 or an errno. */
int write_setting(const char *path, char value);

/* Leaves out the IPv6 range if the machine's administrator has switched IPv6 off, and IPv4 remains. */
void drop_disabled_range(struct network *network);

/* Writes the sysctl only if forwarding is off, because a write affects every interface. */
bool allow_forwarding(int family, struct problem *problem);

/* Keeps the kernel from taking the pod behind this interface for a router. */
void ignore_routers(const char *interface);
