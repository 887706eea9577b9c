/*
 * Deletes the conntrack entries of connections that lead to the wrong place. Each packet renews its
 * entry, so a client that always uses the same port would otherwise never follow a change of the rules.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "netfilter.h"
#include "operations.h"
#include "udp-routes.h"

enum { conntrack = NFNL_SUBSYS_CTNETLINK << 8 };

struct endpoint {
  int family;
  unsigned char address[16];
};

/* Decides whether an entry is deleted. */
typedef bool entry_filter(const struct nlmsghdr *entry, const void *context);

static bool holds(const struct nlattr *attribute, const void *data, size_t size) {
  return attribute != NULL && attribute->nla_len == sizeof *attribute + size &&
         memcmp(attribute + 1, data, size) == 0;
}

struct search {
  int deletion, family;
  entry_filter *matches;
  const void *context;
};

/* Ignores the result: the kernel answers only if there is an error, and the entry may already be gone. */
static bool delete_matching(const struct nlmsghdr *entry, void *context) {
  const struct search *search = context;
  const struct nlattr *tuple = attribute_of(entry, CTA_TUPLE_ORIG);
  if (tuple != NULL && search->matches(entry, search->context))
    send_netfilter(search->deletion, conntrack | IPCTNL_MSG_CT_DELETE, 0, search->family, tuple);
  return true;
}

static bool forget_matching(int family, entry_filter *matches, const void *context, struct problem *problem) {
  const int list = open_netfilter();
  struct search search = {open_netfilter(), family, matches, context};
  const bool is_sent = list >= 0 && search.deletion >= 0 &&
                       send_netfilter(list, conntrack | IPCTNL_MSG_CT_GET, NLM_F_DUMP, family, NULL);
  const int error = is_sent ? read_dump(list, delete_matching, &search) : errno;
  return error == 0 ||
         fail(problem, error, "The kernel's list of connections cannot be read: %s", strerror(error));
}

/* The sources of both directions are the real ends of a connection, whatever NAT has changed. */
static bool has_end(const struct nlmsghdr *entry, const void *context) {
  const struct endpoint *end = context;
  const bool is_ipv4 = end->family == AF_INET;
  for (int type = CTA_TUPLE_ORIG; type <= CTA_TUPLE_REPLY; type += 1) {
    const struct nlattr *tuple = attribute_of(entry, type);
    const struct nlattr *addresses = attribute_in(tuple, CTA_TUPLE_IP);
    const struct nlattr *source = attribute_in(addresses, is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC);
    if (holds(source, end->address, is_ipv4 ? 4 : 16)) return true;
  }
  return false;
}

bool forget_address(json_t *request, struct problem *problem) {
  const char *address = string_field(request, "address");
  struct endpoint end = {.family = strchr(address, ':') == NULL ? AF_INET : AF_INET6};
  if (inet_pton(end.family, address, end.address) != 1)
    return fail(problem, EINVAL, "forgetAddress: \"address\" must be an IP address, not \"%.60s\"", address);
  return forget_matching(end.family, has_end, &end, problem);
}

/* Reads the destination or the source of a tuple. Returns false if the tuple is not one of UDP. */
static bool read_end(const struct nlattr *tuple, int family, bool is_source, struct udp_address *end) {
  const struct nlattr *protocol = attribute_in(tuple, CTA_TUPLE_PROTO);
  const int source = family == AF_INET ? CTA_IP_V4_SRC : CTA_IP_V6_SRC;
  const int destination = family == AF_INET ? CTA_IP_V4_DST : CTA_IP_V6_DST;
  const struct nlattr *address =
      attribute_in(attribute_in(tuple, CTA_TUPLE_IP), is_source ? source : destination);
  const struct nlattr *port = attribute_in(protocol, is_source ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT);
  const uint8_t udp = IPPROTO_UDP;
  if (!holds(attribute_in(protocol, CTA_PROTO_NUM), &udp, sizeof udp) || address == NULL || port == NULL)
    return false;
  memcpy(end->address, address + 1, family == AF_INET ? 4 : 16);
  memcpy(&end->port, port + 1, sizeof end->port);
  return true;
}

/* The source of the replies tells where a connection leads. Without DNAT, it is the frontend itself. */
static bool is_stale(const struct nlmsghdr *entry, const void *context) {
  const struct udp_routes *routes = context;
  struct udp_route taken = {0};
  return read_end(attribute_of(entry, CTA_TUPLE_ORIG), routes->family, false, &taken.frontend) &&
         read_end(attribute_of(entry, CTA_TUPLE_REPLY), routes->family, true, &taken.endpoint) &&
         is_stale_route(routes, &taken);
}

bool forget_stale_connections(json_t *request, struct problem *problem) {
  struct udp_routes routes;
  const bool is_done = parse_udp_routes(string_field(request, "input"), &routes, problem) &&
                       forget_matching(routes.family, is_stale, &routes, problem);
  free(routes.sorted);
  return is_done;
}
