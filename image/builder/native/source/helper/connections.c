/*
 * Deletes the conntrack entries of connections that lead to the wrong place. Each packet renews its
 * entry, so a client that always uses the same port would otherwise never follow a change of the rules.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netlink.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "operations.h"
#include "udp-routes.h"

struct endpoint {
  int family;
  unsigned char address[16];
  uint16_t port;
};

/* Decides whether an entry is deleted. */
typedef bool entry_filter(const struct nlmsghdr *entry, const void *context);

struct message {
  struct nlmsghdr header;
  struct nfgenmsg family;
};

static const size_t fixed_size = NLMSG_LENGTH(sizeof(struct nfgenmsg));

/* Finds an attribute in `size` bytes of attributes. Returns NULL if it is missing. */
static const struct nlattr *find(const void *start, size_t size, int type) {
  const char *at = start;
  while (size >= sizeof(struct nlattr)) {
    const struct nlattr *attribute = (const void *)at;
    size_t step = NLA_ALIGN(attribute->nla_len);
    if (attribute->nla_len < sizeof *attribute || attribute->nla_len > size) return NULL;
    if ((attribute->nla_type & NLA_TYPE_MASK) == type) return attribute;
    if (step >= size) return NULL;
    at += step;
    size -= step;
  }
  return NULL;
}

static const struct nlattr *find_in(const struct nlattr *nest, int type) {
  return nest == NULL ? NULL : find(nest + 1, nest->nla_len - sizeof *nest, type);
}

static bool holds(const struct nlattr *attribute, const void *data, size_t size) {
  return attribute != NULL && attribute->nla_len == sizeof *attribute + size &&
         memcmp(attribute + 1, data, size) == 0;
}

/*
 * Whether a Service has directed the connection to this endpoint. Such a connection has DNAT, and its replies
 * come from the endpoint.
 */
static bool leads_to(const struct nlmsghdr *entry, const void *context) {
  const struct endpoint *endpoint = context;
  const char *attributes = (const char *)entry + fixed_size;
  const size_t size = entry->nlmsg_len - fixed_size;
  const struct nlattr *status = find(attributes, size, CTA_STATUS);
  uint32_t bits = 0;
  if (status != NULL) memcpy(&bits, status + 1, sizeof bits);
  if ((ntohl(bits) & IPS_DST_NAT) == 0) return false;
  const struct nlattr *answer = find(attributes, size, CTA_TUPLE_REPLY);
  const struct nlattr *address = find_in(answer, CTA_TUPLE_IP), *port = find_in(answer, CTA_TUPLE_PROTO);
  const bool is_ipv4 = endpoint->family == AF_INET;
  const uint8_t udp = IPPROTO_UDP;
  return holds(find_in(port, CTA_PROTO_NUM), &udp, sizeof udp) &&
         holds(find_in(port, CTA_PROTO_SRC_PORT), &endpoint->port, sizeof endpoint->port) &&
         holds(find_in(address, is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC), endpoint->address,
               is_ipv4 ? 4 : 16);
}

static bool send_request(int netlink, int type, int flags, int family, const struct nlattr *tuple) {
  struct {
    struct message fixed;
    char attributes[512];
  } request = {.fixed = {.header = {.nlmsg_type = (NFNL_SUBSYS_CTNETLINK << 8) | type,
                                    .nlmsg_flags = NLM_F_REQUEST | flags,
                                    .nlmsg_len = fixed_size},
                         .family = {.nfgen_family = family, .version = NFNETLINK_V0}}};
  if (tuple != NULL) {
    if (tuple->nla_len > sizeof request.attributes) return false;
    memcpy(request.attributes, tuple, tuple->nla_len);
    request.fixed.header.nlmsg_len += NLA_ALIGN(tuple->nla_len);
  }
  return send(netlink, &request, request.fixed.header.nlmsg_len, 0) >= 0;
}

/* Ignores the result: the kernel answers only if there is an error, and the entry may already be gone. */
static void delete_entry(int netlink, const struct nlmsghdr *entry, int family) {
  const char *attributes = (const char *)entry + fixed_size;
  const struct nlattr *tuple = find(attributes, entry->nlmsg_len - fixed_size, CTA_TUPLE_ORIG);
  if (tuple != NULL) send_request(netlink, IPCTNL_MSG_CT_DELETE, 0, family, tuple);
}

/* Reads the kernel's list of connections, and deletes those that match. Returns 0 or an errno. */
static int forget(int list, int deletion, int family, entry_filter *matches, const void *context) {
  static _Alignas(struct nlmsghdr) char answer[65536];
  if (!send_request(list, IPCTNL_MSG_CT_GET, NLM_F_DUMP, family, NULL)) return errno;
  for (;;) {
    ssize_t received = recv(list, answer, sizeof answer, 0);
    if (received < 0) return errno;
    size_t size = (size_t)received;
    for (struct nlmsghdr *entry = (void *)answer; NLMSG_OK(entry, size); entry = NLMSG_NEXT(entry, size)) {
      if (entry->nlmsg_type == NLMSG_DONE) return 0;
      if (entry->nlmsg_type == NLMSG_ERROR) return -((struct nlmsgerr *)NLMSG_DATA(entry))->error;
      if (entry->nlmsg_len >= fixed_size && matches(entry, context)) delete_entry(deletion, entry, family);
    }
  }
}

static bool forget_matching(int family, entry_filter *matches, const void *context, struct problem *problem) {
  int list = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
  int deletion = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
  int error = list < 0 || deletion < 0 ? errno : forget(list, deletion, family, matches, context);
  return error == 0 ||
         fail(problem, error, "The kernel's list of connections cannot be read: %s", strerror(error));
}

bool forget_connections(json_t *request, struct problem *problem) {
  const char *address = string_field(request, "address");
  struct endpoint endpoint = {.family = strchr(address, ':') == NULL ? AF_INET : AF_INET6,
                              .port = htons((uint16_t)number_field(request, "port"))};
  if (inet_pton(endpoint.family, address, endpoint.address) != 1)
    return fail(problem, EINVAL, "forgetConnections: \"address\" must be an IP address, not \"%.60s\"", address);
  return forget_matching(endpoint.family, leads_to, &endpoint, problem);
}

/* The sources of both directions are the real ends of a connection, whatever NAT has changed. */
static bool has_end(const struct nlmsghdr *entry, const void *context) {
  const struct endpoint *end = context;
  const bool is_ipv4 = end->family == AF_INET;
  for (int type = CTA_TUPLE_ORIG; type <= CTA_TUPLE_REPLY; type += 1) {
    const struct nlattr *tuple = find((const char *)entry + fixed_size, entry->nlmsg_len - fixed_size, type);
    const struct nlattr *addresses = find_in(tuple, CTA_TUPLE_IP);
    if (holds(find_in(addresses, is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC), end->address, is_ipv4 ? 4 : 16))
      return true;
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
  const struct nlattr *protocol = find_in(tuple, CTA_TUPLE_PROTO);
  const int source = family == AF_INET ? CTA_IP_V4_SRC : CTA_IP_V6_SRC;
  const int destination = family == AF_INET ? CTA_IP_V4_DST : CTA_IP_V6_DST;
  const struct nlattr *address = find_in(find_in(tuple, CTA_TUPLE_IP), is_source ? source : destination);
  const struct nlattr *port = find_in(protocol, is_source ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT);
  const uint8_t udp = IPPROTO_UDP;
  if (!holds(find_in(protocol, CTA_PROTO_NUM), &udp, sizeof udp) || address == NULL || port == NULL)
    return false;
  memcpy(end->address, address + 1, family == AF_INET ? 4 : 16);
  memcpy(&end->port, port + 1, sizeof end->port);
  return true;
}

/* The source of the replies tells where a connection leads. Without DNAT, it is the frontend itself. */
static bool is_stale(const struct nlmsghdr *entry, const void *context) {
  const struct udp_routes *routes = context;
  const char *attributes = (const char *)entry + fixed_size;
  const size_t size = entry->nlmsg_len - fixed_size;
  struct udp_route taken = {0};
  return read_end(find(attributes, size, CTA_TUPLE_ORIG), routes->family, false, &taken.frontend) &&
         read_end(find(attributes, size, CTA_TUPLE_REPLY), routes->family, true, &taken.endpoint) &&
         is_stale_route(routes, &taken);
}

bool forget_stale_connections(json_t *request, struct problem *problem) {
  struct udp_routes routes;
  const bool is_done = parse_udp_routes(string_field(request, "input"), &routes, problem) &&
                       forget_matching(routes.family, is_stale, &routes, problem);
  free(routes.sorted);
  return is_done;
}
