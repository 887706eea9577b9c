#include "held-addresses.h"

#include <errno.h>
#include <ifaddrs.h>
#include <string.h>
#include <unistd.h>

/* Tells floating IPv4 addresses from all others. */
static const char label[] = "lo:trivet";
enum { loopback_index = 1 };

static int ask_kernel(int type, int flags, ip_address address, unsigned seconds, struct netlink_answer *answer) {
  int netlink = open_netlink();
  if (netlink < 0) return errno;
  const struct ifaddrmsg ipv4 = {
      .ifa_family = AF_INET, .ifa_prefixlen = 32, .ifa_scope = RT_SCOPE_HOST, .ifa_index = loopback_index};
  const struct ifaddrmsg ipv6 = {.ifa_family = AF_INET6, .ifa_prefixlen = 128, .ifa_index = loopback_index};
  const struct ifa_cacheinfo lifetime = {.ifa_prefered = is_ipv4(address) ? seconds : 0, .ifa_valid = seconds};
  const unsigned ipv6_flags = IFA_F_NODAD | IFA_F_NOPREFIXROUTE;
  struct netlink_request request;
  begin_request(&request, type, flags, is_ipv4(address) ? &ipv4 : &ipv6, sizeof ipv4);
  if (is_ipv4(address)) {
    add_attribute(&request, IFA_LOCAL, &address.s6_addr32[3], sizeof(in_addr_t));
    add_attribute(&request, IFA_LABEL, label, sizeof label);
  } else {
    add_attribute(&request, IFA_LOCAL, &address, sizeof address);
    add_attribute(&request, IFA_FLAGS, &ipv6_flags, sizeof ipv6_flags);
  }
  if (seconds > 0) add_attribute(&request, IFA_CACHEINFO, &lifetime, sizeof lifetime);
  int error = exchange(netlink, &request, answer);
  close(netlink);
  return error;
}

int hold_address(ip_address address, unsigned lifetime_seconds) {
  return ask_kernel(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, address, lifetime_seconds, NULL);
}

void drop_address(ip_address address) {
  ask_kernel(RTM_DELADDR, 0, address, 0, NULL);
}

bool is_address_held(ip_address address) {
  if (!is_ipv4(address)) {
    struct netlink_answer answer;
    const struct ifaddrmsg *found = NLMSG_DATA(&answer.header);
    return ask_kernel(RTM_GETADDR, 0, address, 0, &answer) == 0 && !(found->ifa_flags & IFA_F_PERMANENT);
  }
  struct ifaddrs *all;
  if (getifaddrs(&all) != 0) return false;
  bool is_held = false;
  for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
    const struct sockaddr_in *own = (const struct sockaddr_in *)one->ifa_addr;
    is_held |= own != NULL && own->sin_family == AF_INET && own->sin_addr.s_addr == address.s6_addr32[3] &&
               strcmp(one->ifa_name, label) == 0;
  }
  freeifaddrs(all);
  return is_held;
}
