#include "plugin.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "netlink.h"

static const char newest_version[] = "1.0.0";
/* containerd 1.7 calls the plugin `loopback` with version 0.3.1. */
static const char *const versions[] = {"0.3.1", "0.4.0", newest_version};
enum { version_count = sizeof versions / sizeof versions[0] };

static void write_versions(void) {
  printf("{\"cniVersion\":\"%s\",\"supportedVersions\":[", newest_version);
  for (int index = 0; index < version_count; index += 1) {
    printf("%s\"%s\"", index == 0 ? "" : ",", versions[index]);
  }
  puts("]}");
}

static void write_problem(const struct call *call, const struct problem *problem) {
  printf("{\"cniVersion\":\"%s\",\"code\":%d,\"msg\":", call->version, problem->code);
  write_json_string(stdout, problem->message);
  puts("}");
}

static bool read_configuration(struct call *call, struct problem *problem) {
  static char text[1 << 20];
  size_t size = fread(text, 1, sizeof text - 1, stdin);
  if (ferror(stdin))
    return fail(problem, CNI_INPUT_OUTPUT, "Standard input cannot be read: %s", strerror(errno));
  const char *reason = size == sizeof text - 1 ? "is larger than 1 MiB" : "contains a NUL character";
  if (size < sizeof text - 1 && strlen(text) == size) call->configuration = parse_json(text, &reason);
  if (call->configuration == NULL) {
    return fail(problem, CNI_INVALID_JSON, "The network configuration on standard input %s", reason);
  }
  const char *asked = string_field(call->configuration, "cniVersion");
  for (int index = 0; asked != NULL && index < version_count; index += 1) {
    if (strcmp(asked, versions[index]) == 0) {
      call->version = versions[index];
      return true;
    }
  }
  return fail(problem, CNI_UNSUPPORTED_VERSION,
              "\"cniVersion\" in the network configuration is %s. Use 0.3.1, 0.4.0 or 1.0.0",
              asked == NULL ? "missing" : asked);
}

static bool is_container_id(const char *text) {
  static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
  return text != NULL && strchr("_.-", text[0]) == NULL && text[strspn(text, letters)] == '\0' &&
         strlen(text) <= 200;
}

static bool is_interface_name(const char *text) {
  return text != NULL && text[0] != '\0' && strlen(text) < IFNAMSIZ && strcmp(text, ".") != 0 &&
         strcmp(text, "..") != 0 && text[strcspn(text, "/: \t\r\n\v\f")] == '\0';
}

static bool read_environment(struct call *call, struct problem *problem) {
  const char *container = getenv("CNI_CONTAINERID");
  call->interface = getenv("CNI_IFNAME");
  call->namespace = getenv("CNI_NETNS");
  if (call->namespace != NULL && call->namespace[0] == '\0') call->namespace = NULL;
  if (!is_container_id(container)) {
    return fail(problem, CNI_INVALID_ENVIRONMENT,
                "CNI_CONTAINERID must have 1 to 200 letters, digits or _.- and begin with a letter or digit");
  }
  if (!is_interface_name(call->interface)) {
    return fail(problem, CNI_INVALID_ENVIRONMENT,
                "CNI_IFNAME must be the name of an interface, with 1 to 15 characters, such as eth0");
  }
  snprintf(call->owner, sizeof call->owner, "%s/%s", container, call->interface);
  return true;
}

static bool run_command(const struct plugin *plugin, const char *command, struct call *call,
                        struct problem *problem) {
  const bool is_add = strcmp(command, "ADD") == 0;
  const bool is_check = strcmp(command, "CHECK") == 0;
  if (!is_add && !is_check && strcmp(command, "DEL") != 0) {
    return fail(problem, CNI_INVALID_ENVIRONMENT, "CNI_COMMAND is \"%s\". Use ADD, DEL, CHECK or VERSION",
                command);
  }
  if (!read_configuration(call, problem) || !read_environment(call, problem)) return false;
  if (!is_add && !is_check) return plugin->remove(call, problem);
  if (call->namespace == NULL) {
    return fail(problem, CNI_INVALID_ENVIRONMENT,
                "CNI_NETNS must be the path of the pod's network namespace");
  }
  return is_add ? plugin->add(call, problem) : plugin->check(call, problem);
}

int run_plugin(const struct plugin *plugin) {
  const char *command = getenv("CNI_COMMAND");
  if (command == NULL) {
    fprintf(stderr,
            "This is a CNI plugin. A container runtime starts it with CNI_COMMAND in its environment.\n");
    return 2;
  }
  if (strcmp(command, "VERSION") == 0) {
    write_versions();
    return 0;
  }
  struct call call = {.version = newest_version};
  struct problem problem;
  if (run_command(plugin, command, &call, &problem)) return 0;
  write_problem(&call, &problem);
  return 1;
}

static void write_interfaces(const struct result_interface *interfaces, int count) {
  printf("\"interfaces\":[");
  for (int index = 0; index < count; index += 1) {
    const struct result_interface *each = &interfaces[index];
    printf("%s{\"name\":\"%s\",\"mac\":\"%s\"", index == 0 ? "" : ",", each->name, each->mac);
    if (each->namespace != NULL) {
      printf(",\"sandbox\":");
      write_json_string(stdout, each->namespace);
    }
    putchar('}');
  }
  putchar(']');
}

void write_result(const struct call *call, const struct result_interface *interfaces, int interface_count,
                  const struct result_address *addresses, int address_count) {
  const bool is_old = call->version[0] == '0';
  printf("{\"cniVersion\":\"%s\",", call->version);
  write_interfaces(interfaces, interface_count);
  printf(",\"ips\":[");
  for (int index = 0; index < address_count; index += 1) {
    const struct result_address *each = &addresses[index];
    printf("%s{", index == 0 ? "" : ",");
    if (is_old) printf("\"version\":\"%d\",", each->family == AF_INET ? 4 : 6);
    printf("\"address\":\"%s\",\"interface\":%d", each->address, interface_count - 1);
    if (each->gateway != NULL) printf(",\"gateway\":\"%s\"", each->gateway);
    putchar('}');
  }
  printf("],\"routes\":[");
  const char *separator = "";
  for (int index = 0; index < address_count; index += 1) {
    const struct result_address *each = &addresses[index];
    if (each->gateway == NULL) continue;
    printf("%s{\"dst\":\"%s\",\"gw\":\"%s\"}", separator, each->family == AF_INET ? "0.0.0.0/0" : "::/0",
           each->gateway);
    separator = ",";
  }
  puts("],\"dns\":{}}");
}

int enter_pod(const struct call *call, struct problem *problem) {
  int namespace = open(call->namespace, O_RDONLY | O_CLOEXEC);
  int entered = namespace < 0 ? -1 : setns(namespace, CLONE_NEWNET);
  if (entered < 0) {
    fail(problem, CNI_INVALID_ENVIRONMENT,
         "CNI_NETNS is %s, which is not a network namespace that can be entered: %s", call->namespace,
         strerror(errno));
    return -1;
  }
  close(namespace);
  int netlink = open_netlink();
  if (netlink < 0)
    fail(problem, CNI_KERNEL_REFUSED, "A netlink socket cannot be opened in the pod: %s", strerror(errno));
  return netlink;
}
