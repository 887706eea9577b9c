/* Reads the container runtime's call and writes the answer (CNI 1.0.0), for both CNI plugins. */
#pragma once
#include <net/if.h>
#include <stdbool.h>

#include "../json.h"
#include "../problem.h"

/* Error codes of the specification; plugins define their own from 100. */
enum cni_code {
  CNI_UNSUPPORTED_VERSION = 1,
  CNI_INVALID_ENVIRONMENT = 4,
  CNI_INPUT_OUTPUT = 5,
  CNI_INVALID_JSON = 6,
  CNI_INVALID_CONFIGURATION = 7,
  CNI_TRY_AGAIN_LATER = 11,
  CNI_KERNEL_REFUSED = 100,
  CNI_CHECK_FAILED = 101,
};

/* One call of the container runtime, from the environment and standard input. */
struct call {
  /* CNI_CONTAINERID and CNI_IFNAME, as CONTAINER/INTERFACE. Identifies a pod's link. */
  char owner[256];
  const char *interface;
  /* CNI_NETNS. NULL if it is not set, which is allowed only for DEL. */
  const char *namespace;
  const char *version;
  json_t *configuration;
};

/* Each function handles one command. ADD writes the result to standard output. */
struct plugin {
  bool (*add)(const struct call *call, struct problem *problem);
  bool (*check)(const struct call *call, struct problem *problem);
  bool (*remove)(const struct call *call, struct problem *problem);
};

extern const struct plugin pod_plugin, loopback_plugin;

/* Handles one call. Returns the exit code of the process. */
int run_plugin(const struct plugin *plugin);

/* An interface or an address in the result of ADD. */
struct result_interface {
  const char *name, *mac;
  /* The path of its namespace; NULL on the node's side. */
  const char *namespace;
};
struct result_address {
  int family;
  /* With its prefix length. */
  const char *address;
  /* The gateway of the default route. NULL if there is no such route. */
  const char *gateway;
};

/* Writes the result of ADD. The addresses belong to the last interface. */
void write_result(const struct call *call, const struct result_interface *interfaces, int interface_count,
                  const struct result_address *addresses, int address_count);

/* Enters the pod's network namespace, and opens a netlink socket there. Returns -1 if it fails. */
int enter_pod(const struct call *call, struct problem *problem);
