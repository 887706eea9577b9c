/*
 * Deletes the conntrack entries of UDP connections that a Service has directed to a removed endpoint.
 * Otherwise, the packets of a client that always uses the same port would still be sent to the removed
 * endpoint.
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

struct endpoint {
  int family;
  unsigned char address[16];
  uint16_t port;
};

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
static bool leads_to(const struct nlmsghdr *entry, const struct endpoint *endpoint) {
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

/* Reads the kernel's list of connections, and deletes those to the endpoint. Returns 0 or an errno. */
static int forget(int list, int deletion, const struct endpoint *endpoint) {
  static _Alignas(struct nlmsghdr) char answer[65536];
  if (!send_request(list, IPCTNL_MSG_CT_GET, NLM_F_DUMP, endpoint->family, NULL)) return errno;
  for (;;) {
    ssize_t received = recv(list, answer, sizeof answer, 0);
    if (received < 0) return errno;
    size_t size = (size_t)received;
    for (struct nlmsghdr *entry = (void *)answer; NLMSG_OK(entry, size); entry = NLMSG_NEXT(entry, size)) {
      if (entry->nlmsg_type == NLMSG_DONE) return 0;
      if (entry->nlmsg_type == NLMSG_ERROR) return -((struct nlmsgerr *)NLMSG_DATA(entry))->error;
      if (entry->nlmsg_len >= fixed_size && leads_to(entry, endpoint))
        delete_entry(deletion, entry, endpoint->family);
    }
  }
}

bool forget_connections(const struct json *request, struct problem *problem) {
  const char *address = json_member(request, "address")->string;
  struct endpoint endpoint = {.family = strchr(address, ':') == NULL ? AF_INET : AF_INET6,
                              .port = htons((uint16_t)json_member(request, "port")->number)};
  if (inet_pton(endpoint.family, address, endpoint.address) != 1)
    return fail(problem, EINVAL, "forgetConnections: \"address\" must be an IP address, not \"%.60s\"", address);
  int list = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
  int deletion = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
  int error = list < 0 || deletion < 0 ? errno : forget(list, deletion, &endpoint);
  return error == 0 ||
         fail(problem, error, "The kernel's list of connections cannot be read: %s", strerror(error));
}
