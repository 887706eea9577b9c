#include "link.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/neighbour.h>
#include <linux/veth.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "netlink.h"

const unsigned char node_mac[6] = {0x02, 0, 0, 0, 0, 1};

const char *gateway_of(int family) {
  return family == AF_INET ? "169.254.1.1" : "fe80::1";
}

struct link_names link_names_of(const char *owner) {
  /* FNV-1a, 64 bits. */
  unsigned long long hash = 0xcbf29ce484222325;
  for (const char *next = owner; *next != '\0'; next += 1)
    hash = (hash ^ (unsigned char)*next) * 0x100000001b3;
  struct link_names names;
  snprintf(names.node_interface, sizeof names.node_interface, "pod%011llx", hash >> 20);
  /* The first byte marks a locally administered address, which belongs to no manufacturer. */
  names.pod_mac[0] = 0x0a;
  for (int index = 1; index < 6; index += 1) names.pod_mac[index] = (unsigned char)(hash >> (8 * index));
  return names;
}

static void add_link_attributes(struct netlink_request *request, const char *name, const unsigned char mac[6],
                                unsigned mtu) {
  add_attribute(request, IFLA_IFNAME, name, strlen(name) + 1);
  /* udev does not change an interface that was created with an Ethernet address. */
  add_attribute(request, IFLA_ADDRESS, mac, 6);
  if (mtu != 0) add_attribute(request, IFLA_MTU, &mtu, sizeof mtu);
}

/* Creates the pod's end in the current network namespace of this process, which is the pod's. */
static int create_pair(int node, const char *interface, const struct link_names *names, unsigned mtu) {
  struct netlink_request request;
  const struct ifinfomsg link = {.ifi_family = AF_UNSPEC};
  begin_request(&request, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &link, sizeof link);
  add_link_attributes(&request, names->node_interface, node_mac, mtu);
  size_t information = begin_nest(&request, IFLA_LINKINFO, NULL, 0);
  add_attribute(&request, IFLA_INFO_KIND, "veth", 5);
  size_t data = begin_nest(&request, IFLA_INFO_DATA, NULL, 0);
  size_t peer = begin_nest(&request, VETH_INFO_PEER, &link, sizeof link);
  add_link_attributes(&request, interface, names->pod_mac, mtu);
  const int process = getpid();
  add_attribute(&request, IFLA_NET_NS_PID, &process, sizeof process);
  end_nest(&request, peer);
  end_nest(&request, data);
  end_nest(&request, information);
  return exchange(node, &request, NULL);
}

/* Prevents an automatic IPv6 address. An error is ignored, because the kernel may have no IPv6. */
static void refuse_link_local(int netlink, int interface) {
  struct netlink_request request;
  const struct ifinfomsg link = {.ifi_index = interface};
  begin_request(&request, RTM_SETLINK, 0, &link, sizeof link);
  size_t families = begin_nest(&request, IFLA_AF_SPEC, NULL, 0);
  size_t family = begin_nest(&request, AF_INET6, NULL, 0);
  const unsigned char none = IN6_ADDR_GEN_MODE_NONE;
  add_attribute(&request, IFLA_INET6_ADDR_GEN_MODE, &none, sizeof none);
  end_nest(&request, family);
  end_nest(&request, families);
  exchange(netlink, &request, NULL);
}

static int add_address(int netlink, int interface, const struct range *range, const unsigned char *address) {
  struct netlink_request request;
  const struct ifaddrmsg message = {
      .ifa_family = (unsigned char)range->family,
      .ifa_prefixlen = (unsigned char)(range->size * 8),
      /* Skip duplicate address detection, so that the address can be used at once. */
      .ifa_flags = range->family == AF_INET6 ? IFA_F_NODAD : 0,
      .ifa_index = (unsigned)interface,
  };
  begin_request(&request, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, &message, sizeof message);
  add_attribute(&request, IFA_LOCAL, address, (size_t)range->size);
  add_attribute(&request, IFA_ADDRESS, address, (size_t)range->size);
  return exchange(netlink, &request, NULL);
}

static int add_neighbour(int netlink, int interface, const struct range *range, const unsigned char *address,
                         const unsigned char mac[6]) {
  struct netlink_request request;
  const struct ndmsg message = {
      .ndm_family = (unsigned char)range->family, .ndm_ifindex = interface, .ndm_state = NUD_PERMANENT};
  begin_request(&request, RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, &message, sizeof message);
  add_attribute(&request, NDA_DST, address, (size_t)range->size);
  add_attribute(&request, NDA_LLADDR, mac, 6);
  return exchange(netlink, &request, NULL);
}

/* A route without `destination` is the default route. `gateway` and `source` may be NULL. */
struct route {
  const unsigned char *destination, *gateway, *source;
};

static int add_route(int netlink, int interface, const struct range *range, struct route route) {
  struct netlink_request request;
  const size_t size = (size_t)range->size;
  const struct rtmsg message = {
      .rtm_family = (unsigned char)range->family,
      .rtm_dst_len = (unsigned char)(route.destination == NULL ? 0 : range->size * 8),
      .rtm_table = RT_TABLE_MAIN,
      .rtm_protocol = RTPROT_STATIC,
      .rtm_scope = route.gateway == NULL ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
      .rtm_type = RTN_UNICAST,
  };
  begin_request(&request, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, &message, sizeof message);
  if (route.destination != NULL) add_attribute(&request, RTA_DST, route.destination, size);
  if (route.gateway != NULL) add_attribute(&request, RTA_GATEWAY, route.gateway, size);
  if (route.source != NULL) add_attribute(&request, RTA_PREFSRC, route.source, size);
  add_attribute(&request, RTA_OIF, &interface, sizeof interface);
  return exchange(netlink, &request, NULL);
}

static bool refused(struct problem *problem, const char *what, int error) {
  return fail(problem, CNI_KERNEL_REFUSED, "The kernel refused %s: %s", what, netlink_reason(error));
}

/* Creates the pair of interfaces, unless both ends exist already. */
static bool provide_pair(int node, int pod, const struct call *call, const struct link_names *names,
                         unsigned mtu, struct problem *problem) {
  const struct interface pod_end = find_interface(pod, call->interface);
  bool is_ours = memcmp(pod_end.mac, names->pod_mac, sizeof pod_end.mac) == 0;
  if (pod_end.index != 0 && !is_ours) {
    return fail(problem, CNI_KERNEL_REFUSED,
                "The pod already has an interface %s, which belongs to another plugin", call->interface);
  }
  if (is_ours && find_interface(node, names->node_interface).index != 0) return true;
  /* Remove an older link of this container first, because it may lead to another namespace. */
  if (!disconnect_pod(node, call->owner, problem)) return false;
  int error = create_pair(node, call->interface, names, mtu);
  return error == 0 || refused(problem, "the pod's link", error);
}

/* Configures the pod's side for one address family: its address, and a default route to the gateway. */
static bool configure_pod(int pod, int interface, const struct range *range, const unsigned char *address,
                          struct problem *problem) {
  unsigned char gateway[16];
  inet_pton(range->family, gateway_of(range->family), gateway);
  int error = add_address(pod, interface, range, address);
  if (error != 0) return refused(problem, "the pod's address", error);
  error = add_neighbour(pod, interface, range, gateway, node_mac);
  /* A link-local gateway of IPv6 needs no route of its own. */
  if (error == 0 && range->family == AF_INET) {
    error = add_route(pod, interface, range, (struct route){.destination = gateway});
  }
  if (error == 0) error = add_route(pod, interface, range, (struct route){.gateway = gateway});
  return error == 0 || refused(problem, "the pod's default route", error);
}

/*
 * Configures the node's side for one address family. Adds the route last, because packets can reach the pod
 * as soon as the route exists.
 */
static bool configure_node(int node, int interface, const struct range *range, const unsigned char *address,
                           const unsigned char pod_mac[6], struct problem *problem) {
  int error = add_neighbour(node, interface, range, address, pod_mac);
  if (error != 0) return refused(problem, "the pod's Ethernet address", error);
  error = add_route(node, interface, range, (struct route){.destination = address, .source = range->node});
  if (error == EINVAL) {
    char text[INET6_ADDRSTRLEN];
    inet_ntop(range->family, range->node, text, sizeof text);
    return fail(problem, CNI_TRY_AGAIN_LATER,
                "The kernel refused the route to the pod: %s. Its source is the node's address %s, which must"
                " be on an interface of the node, such as lo",
                netlink_reason(error), text);
  }
  return error == 0 || refused(problem, "the route to the pod", error);
}

bool connect_pod(int node, int pod, const struct call *call, const struct network *network, unsigned number,
                 struct problem *problem) {
  const struct link_names names = link_names_of(call->owner);
  if (!provide_pair(node, pod, call, &names, network->mtu, problem)) return false;
  int node_end = find_interface(node, names.node_interface).index;
  int pod_end = find_interface(pod, call->interface).index;
  bool has_ipv6 = false;
  for (int index = 0; index < network->range_count; index += 1) {
    if (network->ranges[index].family == AF_INET6) has_ipv6 = true;
  }
  refuse_link_local(node, node_end);
  if (!has_ipv6) refuse_link_local(pod, pod_end);
  int error = switch_on(node, node_end);
  if (error == 0) error = switch_on(pod, pod_end);
  if (error != 0) return refused(problem, "to switch on the pod's link", error);
  for (int index = 0; index < network->range_count; index += 1) {
    const struct range *range = &network->ranges[index];
    unsigned char address[16];
    address_of(range, number, address);
    if (!configure_pod(pod, pod_end, range, address, problem)) return false;
    if (!configure_node(node, node_end, range, address, names.pod_mac, problem)) return false;
  }
  return true;
}

bool disconnect_pod(int node, const char *owner, struct problem *problem) {
  const struct link_names names = link_names_of(owner);
  struct netlink_request request;
  const struct ifinfomsg link = {.ifi_family = AF_UNSPEC};
  begin_request(&request, RTM_DELLINK, 0, &link, sizeof link);
  add_attribute(&request, IFLA_IFNAME, names.node_interface, strlen(names.node_interface) + 1);
  int error = exchange(node, &request, NULL);
  return error == 0 || error == ENODEV || refused(problem, "to remove the pod's link", error);
}

/* Returns the interface to which the kernel would send a packet, or 0. Sets `type`, such as RTN_LOCAL. */
static int find_route(int netlink, const struct range *range, const unsigned char *destination, int *type) {
  struct netlink_request request;
  struct netlink_answer answer;
  const struct rtmsg message = {.rtm_family = (unsigned char)range->family,
                                .rtm_dst_len = (unsigned char)(range->size * 8)};
  begin_request(&request, RTM_GETROUTE, 0, &message, sizeof message);
  add_attribute(&request, RTA_DST, destination, (size_t)range->size);
  if (exchange(netlink, &request, &answer) != 0) return 0;
  *type = ((const struct rtmsg *)NLMSG_DATA(&answer.header))->rtm_type;
  const int *interface = find_attribute(&answer, sizeof message, RTA_OIF, sizeof *interface);
  return interface == NULL ? 0 : *interface;
}

bool check_link(int node, int pod, const struct call *call, const struct network *network, unsigned number,
                struct problem *problem) {
  const struct link_names names = link_names_of(call->owner);
  int node_end = find_interface(node, names.node_interface).index;
  int pod_end = find_interface(pod, call->interface).index;
  if (node_end == 0 || pod_end == 0) {
    return fail(problem, CNI_CHECK_FAILED, "The interface %s of the pod's link is missing",
                pod_end == 0 ? call->interface : names.node_interface);
  }
  for (int index = 0; index < network->range_count; index += 1) {
    const struct range *range = &network->ranges[index];
    unsigned char address[16], outside[16];
    address_of(range, number, address);
    /* This documentation address stands for all addresses outside the cluster. Nothing is sent there. */
    inet_pton(range->family, range->family == AF_INET ? "192.0.2.1" : "2001:db8::1", outside);
    int type = 0;
    if (find_route(pod, range, address, &type) == 0 || type != RTN_LOCAL) {
      return fail(problem, CNI_CHECK_FAILED, "The pod has lost its address from %s", range->text);
    }
    if (find_route(pod, range, outside, &type) != pod_end) {
      return fail(problem, CNI_CHECK_FAILED, "The pod's default route does not lead to %s", call->interface);
    }
    if (find_route(node, range, address, &type) != node_end) {
      return fail(problem, CNI_CHECK_FAILED, "The node's route to the pod does not lead to %s",
                  names.node_interface);
    }
  }
  return true;
}
