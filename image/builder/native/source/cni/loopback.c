/* The plugin `loopback`: switches on a pod's interface lo. */
#include <sys/socket.h>

#include "netlink.h"
#include "plugin.h"

static bool add(const struct call *call, struct problem *problem) {
  int pod = enter_pod(call, problem);
  if (pod < 0) return false;
  int error = switch_on(pod, find_interface(pod, call->interface).index);
  if (error != 0) {
    return fail(problem, CNI_KERNEL_REFUSED, "The pod's interface %s cannot be switched on: %s",
                call->interface, netlink_reason(error));
  }
  const struct result_interface interface = {
      .name = call->interface, .mac = "00:00:00:00:00:00", .namespace = call->namespace};
  const struct result_address address = {.family = AF_INET, .address = "127.0.0.1/8"};
  write_result(call, &interface, 1, &address, 1);
  return true;
}

static bool check(const struct call *call, struct problem *problem) {
  int pod = enter_pod(call, problem);
  if (pod < 0) return false;
  return find_interface(pod, call->interface).is_up ||
         fail(problem, CNI_CHECK_FAILED, "The pod's interface %s is switched off", call->interface);
}

/* The interface disappears with the pod's namespace. */
static bool remove_link(const struct call *call, struct problem *problem) {
  (void)call;
  (void)problem;
  return true;
}

const struct plugin loopback_plugin = {.add = add, .check = check, .remove = remove_link};
