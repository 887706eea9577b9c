/*
 * A pod's link: a pair of virtual Ethernet interfaces, one end in the pod and one on the node, without a
 * bridge. The pod sends everything to a gateway address that no interface has. Each side has a permanent
 * neighbour entry with the other side's Ethernet address. So the two sides need no ARP and no neighbour
 * discovery, and the node's end needs no IP address.
 */
#pragma once
#include "network.h"
#include "plugin.h"

/* The interface names are derived only from the owner of the link, so DEL and a second ADD find the link. */
struct link_names {
  char node_interface[IFNAMSIZ];
  unsigned char pod_mac[6];
};

struct link_names link_names_of(const char *owner);

/* The Ethernet address of the node's end, the same for all pods. */
extern const unsigned char node_mac[6];

/* The pods' gateway address for this address family. */
const char *gateway_of(int family);

/*
 * Creates the link, or completes it after an interrupted call. `node` is a netlink socket in the node's
 * namespace, `pod` is one in the pod's namespace.
 */
bool connect_pod(int node, int pod, const struct call *call, const struct network *network, unsigned number,
                 struct problem *problem);

/* Removes the link from both sides, with its routes. Succeeds if there is no link. */
bool disconnect_pod(int node, const char *owner, struct problem *problem);

/* Checks on both sides that the kernel would send packets through the link. */
bool check_link(int node, int pod, const struct call *call, const struct network *network, unsigned number,
                struct problem *problem);
