/* The plugin `trivet`: gives a pod its addresses and its link. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "addresses.h"
#include "link.h"
#include "netlink.h"
#include "plugin.h"
#include "sysctls.h"

static bool is_connected(const char *owner, void *node) {
  return find_interface(*(int *)node, link_names_of(owner).node_interface).index != 0;
}

static void write_mac(const unsigned char mac[6], char text[18]) {
  snprintf(text, 18, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
}

static void write_addresses(const struct call *call, const struct network *network, unsigned number) {
  const struct link_names names = link_names_of(call->owner);
  char macs[2][18];
  write_mac(node_mac, macs[0]);
  write_mac(names.pod_mac, macs[1]);
  const struct result_interface interfaces[] = {
      {.name = names.node_interface, .mac = macs[0]},
      {.name = call->interface, .mac = macs[1], .namespace = call->namespace},
  };
  char texts[2][INET6_ADDRSTRLEN + 4];
  struct result_address addresses[2];
  for (int index = 0; index < network->range_count; index += 1) {
    const struct range *range = &network->ranges[index];
    unsigned char address[16];
    address_of(range, number, address);
    inet_ntop(range->family, address, texts[index], sizeof texts[index]);
    strcat(texts[index], range->family == AF_INET ? "/32" : "/128");
    addresses[index] = (struct result_address){
        .family = range->family, .address = texts[index], .gateway = gateway_of(range->family)};
  }
  write_result(call, interfaces, 2, addresses, network->range_count);
}

/*
 * Opens a netlink socket in the node's namespace and one in the pod's. The process stays in the pod's
 * namespace.
 */
static bool open_sockets(const struct call *call, int *node, int *pod, struct problem *problem) {
  *node = open_netlink();
  if (*node < 0)
    return fail(problem, CNI_KERNEL_REFUSED, "A netlink socket cannot be opened: %s", strerror(errno));
  *pod = enter_pod(call, problem);
  return *pod >= 0;
}

static bool add(const struct call *call, struct problem *problem) {
  struct network network;
  int node, pod;
  if (!read_network(call->configuration, &network, problem)) return false;
  drop_disabled_range(&network);
  for (int index = 0; index < network.range_count; index += 1) {
    if (!allow_forwarding(network.ranges[index].family, problem)) return false;
  }
  const int own_namespace = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
  if (!open_sockets(call, &node, &pod, problem)) return false;
  /*
   * Hold the lock until the link exists. This lets other processes safely treat an address without a link as
   * abandoned.
   */
  int addresses = lock_addresses(problem);
  if (addresses < 0) return false;
  if (!take_reserved(addresses, &network, call->owner, getenv("CNI_ARGS"), problem)) return false;
  unsigned number = take_number(addresses, &network, call->owner, is_connected, &node, problem);
  if (number == 0) return false;
  if (!connect_pod(node, pod, call, &network, number, problem)) {
    struct problem ignored;
    disconnect_pod(node, call->owner, &ignored);
    release_addresses(addresses, call->owner, &ignored);
    return false;
  }
  if (setns(own_namespace, CLONE_NEWNET) == 0) ignore_routers(link_names_of(call->owner).node_interface);
  write_addresses(call, &network, number);
  return true;
}

static bool check(const struct call *call, struct problem *problem) {
  struct network network;
  int node, pod;
  if (!read_network(call->configuration, &network, problem)) return false;
  drop_disabled_range(&network);
  if (!open_sockets(call, &node, &pod, problem)) return false;
  int addresses = lock_addresses(problem);
  if (addresses < 0) return false;
  unsigned number = find_number(addresses, &network, call->owner);
  if (number == 0)
    return fail(problem, CNI_CHECK_FAILED, "No address belongs to the container %s", call->owner);
  return check_link(node, pod, call, &network, number, problem);
}

/*
 * Works without the pod's namespace, which may be gone, and without the configured ranges, which may have
 * changed.
 */
static bool remove_link(const struct call *call, struct problem *problem) {
  int node = open_netlink();
  if (node < 0)
    return fail(problem, CNI_KERNEL_REFUSED, "A netlink socket cannot be opened: %s", strerror(errno));
  /* Remove the link first, because the next pod can get the address as soon as it is released. */
  if (!disconnect_pod(node, call->owner, problem)) return false;
  int addresses = lock_addresses(problem);
  return addresses >= 0 && release_addresses(addresses, call->owner, problem);
}

const struct plugin pod_plugin = {.add = add, .check = check, .remove = remove_link};
