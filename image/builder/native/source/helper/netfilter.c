#include "netfilter.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <string.h>
#include <sys/socket.h>

static const size_t fixed_size = NLMSG_LENGTH(sizeof(struct nfgenmsg));

int open_netfilter(void) {
  return socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
}

bool send_netfilter(int netlink, int type, int flags, int family, const struct nlattr *attribute) {
  struct {
    struct nlmsghdr header;
    struct nfgenmsg family;
    char attributes[512];
  } request = {.header = {.nlmsg_type = type, .nlmsg_flags = NLM_F_REQUEST | flags, .nlmsg_len = fixed_size},
               .family = {.nfgen_family = family, .version = NFNETLINK_V0}};
  if (attribute != NULL) {
    if (attribute->nla_len > sizeof request.attributes) return false;
    memcpy(request.attributes, attribute, attribute->nla_len);
    request.header.nlmsg_len += NLA_ALIGN(attribute->nla_len);
  }
  return send(netlink, &request, request.header.nlmsg_len, 0) >= 0;
}

int read_dump(int netlink, message_reader *read, void *context) {
  /* The buffer is on the stack, because a reader may begin another dump. */
  _Alignas(struct nlmsghdr) char answer[65536];
  for (;;) {
    ssize_t received = recv(netlink, answer, sizeof answer, 0);
    if (received < 0) return errno;
    size_t size = (size_t)received;
    for (struct nlmsghdr *one = (void *)answer; NLMSG_OK(one, size); one = NLMSG_NEXT(one, size)) {
      if (one->nlmsg_type == NLMSG_DONE) return 0;
      if (one->nlmsg_type == NLMSG_ERROR) return -((struct nlmsgerr *)NLMSG_DATA(one))->error;
      if (one->nlmsg_len >= fixed_size && !read(one, context)) return 0;
    }
  }
}

int family_of(const struct nlmsghdr *message) {
  return ((const struct nfgenmsg *)NLMSG_DATA(message))->nfgen_family;
}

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

const struct nlattr *attribute_of(const struct nlmsghdr *message, int type) {
  if (message->nlmsg_len < fixed_size) return NULL;
  return find((const char *)message + fixed_size, message->nlmsg_len - fixed_size, type);
}

const struct nlattr *attribute_in(const struct nlattr *nest, int type) {
  return nest == NULL ? NULL : find(nest + 1, nest->nla_len - sizeof *nest, type);
}

const char *text_in(const struct nlattr *attribute) {
  if (attribute == NULL) return "";
  const char *text = (const char *)(attribute + 1);
  return memchr(text, '\0', attribute->nla_len - sizeof *attribute) == NULL ? "" : text;
}

long long number_in(const struct nlattr *attribute) {
  if (attribute == NULL) return -1;
  const unsigned char *bytes = (const unsigned char *)(attribute + 1);
  unsigned long long number = 0;
  for (size_t index = 0; index < attribute->nla_len - sizeof *attribute; index += 1)
    number = number << 8 | bytes[index];
  return (long long)number;
}

const char *family_name(int family) {
  return family == NFPROTO_IPV4 ? "ip" : family == NFPROTO_IPV6 ? "ip6" : family == NFPROTO_INET ? "inet" : "other";
}
