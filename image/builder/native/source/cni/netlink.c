#include "netlink.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static char kernel_message[256];

int open_netlink(void) {
  int netlink = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (netlink < 0) return -1;
  const int on = 1;
  /* Ask the kernel to explain errors as text, and not to repeat the request in its answers. */
  setsockopt(netlink, SOL_NETLINK, NETLINK_EXT_ACK, &on, sizeof on);
  setsockopt(netlink, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof on);
  return netlink;
}

/* Appends data, and zeros up to the next multiple of four bytes. */
static void append(struct netlink_request *request, const void *data, size_t size) {
  size_t used = request->header.nlmsg_len;
  if (used + NLMSG_ALIGN(size) > sizeof request->bytes) abort();
  if (size > 0) memcpy(request->bytes + used, data, size);
  request->header.nlmsg_len = (unsigned)(used + NLMSG_ALIGN(size));
}

void begin_request(struct netlink_request *request, int type, int flags, const void *fixed, size_t size) {
  memset(request, 0, sizeof *request);
  request->header.nlmsg_len = NLMSG_HDRLEN;
  request->header.nlmsg_type = (unsigned short)type;
  request->header.nlmsg_flags = (unsigned short)(NLM_F_REQUEST | NLM_F_ACK | flags);
  append(request, fixed, size);
}

void add_attribute(struct netlink_request *request, int type, const void *data, size_t size) {
  struct rtattr attribute = {.rta_len = (unsigned short)RTA_LENGTH(size), .rta_type = (unsigned short)type};
  append(request, &attribute, sizeof attribute);
  append(request, data, size);
}

size_t begin_nest(struct netlink_request *request, int type, const void *fixed, size_t size) {
  size_t nest = request->header.nlmsg_len;
  add_attribute(request, type, fixed, size);
  return nest;
}

void end_nest(struct netlink_request *request, size_t nest) {
  struct rtattr *attribute = (struct rtattr *)(request->bytes + nest);
  attribute->rta_len = (unsigned short)(request->header.nlmsg_len - nest);
}

static const struct rtattr *find(const char *start, const char *end, int type) {
  const struct rtattr *attribute = (const struct rtattr *)start;
  long left = end - start;
  while (RTA_OK(attribute, left)) {
    if ((attribute->rta_type & NLA_TYPE_MASK) == type) return attribute;
    attribute = RTA_NEXT(attribute, left);
  }
  return NULL;
}

static int read_result(const struct netlink_answer *answer) {
  const struct nlmsgerr *result = NLMSG_DATA(&answer->header);
  if (result->error != 0 && answer->header.nlmsg_flags & NLM_F_ACK_TLVS) {
    const struct rtattr *text =
        find((const char *)(result + 1), answer->bytes + answer->header.nlmsg_len, NLMSGERR_ATTR_MSG);
    if (text != NULL) snprintf(kernel_message, sizeof kernel_message, "%s", (const char *)RTA_DATA(text));
  }
  return -result->error;
}

int exchange(int netlink, struct netlink_request *request, struct netlink_answer *answer) {
  static struct netlink_answer received;
  static unsigned sequence;
  request->header.nlmsg_seq = ++sequence;
  kernel_message[0] = '\0';
  if (send(netlink, request, request->header.nlmsg_len, 0) < 0) return errno;
  for (;;) {
    ssize_t size = recv(netlink, &received, sizeof received, MSG_TRUNC);
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return errno;
    if ((size_t)size > sizeof received) return EMSGSIZE;
    if (!NLMSG_OK(&received.header, size) || received.header.nlmsg_seq != sequence) continue;
    /* The acknowledgement comes last, after the answer. */
    if (received.header.nlmsg_type == NLMSG_ERROR) return read_result(&received);
    if (answer != NULL) memcpy(answer, &received, (size_t)size);
  }
}

const char *netlink_reason(int error) {
  return kernel_message[0] != '\0' ? kernel_message : strerror(error);
}

const void *find_attribute(const struct netlink_answer *answer, size_t size, int type, size_t length) {
  const char *start = answer->bytes + NLMSG_SPACE(size);
  const struct rtattr *found = find(start, answer->bytes + answer->header.nlmsg_len, type);
  return found != NULL && RTA_PAYLOAD(found) >= length ? RTA_DATA(found) : NULL;
}

struct interface find_interface(int netlink, const char *name) {
  struct netlink_request request;
  struct netlink_answer answer;
  const struct ifinfomsg any = {.ifi_family = AF_UNSPEC};
  begin_request(&request, RTM_GETLINK, 0, &any, sizeof any);
  add_attribute(&request, IFLA_IFNAME, name, strlen(name) + 1);
  const unsigned mask = RTEXT_FILTER_SKIP_STATS;
  add_attribute(&request, IFLA_EXT_MASK, &mask, sizeof mask);
  struct interface interface = {0};
  if (exchange(netlink, &request, &answer) != 0) return interface;
  const struct ifinfomsg *found = NLMSG_DATA(&answer.header);
  interface.index = found->ifi_index;
  interface.is_up = found->ifi_flags & IFF_UP;
  const void *mac = find_attribute(&answer, sizeof any, IFLA_ADDRESS, sizeof interface.mac);
  if (mac != NULL) memcpy(interface.mac, mac, sizeof interface.mac);
  return interface;
}

int switch_on(int netlink, int interface) {
  struct netlink_request request;
  const struct ifinfomsg link = {.ifi_index = interface, .ifi_flags = IFF_UP, .ifi_change = IFF_UP};
  begin_request(&request, RTM_SETLINK, 0, &link, sizeof link);
  return exchange(netlink, &request, NULL);
}
