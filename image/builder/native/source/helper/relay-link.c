/* The sysctls of a node that passes the connections of clients to other nodes (network/relay/). */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "../cni/sysctls.h"
#include "operations.h"

/* The network plugin switches forwarding on only with the first pod, and a node may have none. */
bool allow_relay(json_t *request, struct problem *problem) {
  static const char filter[] = "/proc/sys/net/ipv4/conf/pod00000000000/rp_filter";
  const int error = write_setting(filter, '2');
  if (error != 0) return fail(problem, error, "%s cannot be written: %s", filter, strerror(error));
  if (allow_forwarding(has_flag(request, "isIPv6") ? AF_INET6 : AF_INET, problem)) return true;
  problem->code = EIO;
  return false;
}
