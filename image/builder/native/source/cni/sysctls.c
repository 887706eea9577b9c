#include "sysctls.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "plugin.h"

#define IPV6 "/proc/sys/net/ipv6/conf"

/* Returns the first character of the value; 0 if it cannot be read. */
static char read_setting(const char *path) {
  char value = 0;
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file >= 0 && read(file, &value, 1) != 1) value = 0;
  if (file >= 0) close(file);
  return value;
}

int write_setting(const char *path, char value) {
  const int file = open(path, O_WRONLY | O_CLOEXEC);
  const int error = file >= 0 && write(file, &value, 1) == 1 ? 0 : errno;
  if (file >= 0) close(file);
  return error;
}

/* The next call overwrites the result. */
static const char *setting_of(const char *interface, const char *name) {
  static char path[PATH_MAX];
  snprintf(path, sizeof path, IPV6 "/%s/%s", interface, name);
  return path;
}

void drop_disabled_range(struct network *network) {
  const bool has_ipv6 =
      read_setting(IPV6 "/lo/disable_ipv6") == '0' && read_setting(IPV6 "/default/disable_ipv6") == '0';
  if (has_ipv6 || network->range_count < 2) return;
  if (network->ranges[0].family == AF_INET6) network->ranges[0] = network->ranges[1];
  network->range_count = 1;
}

/*
 * A kernel that begins to forward IPv6 deletes the default routes from router advertisements, and ignores
 * further ones. An interface with accept_ra=2 is exempt.
 */
static void keep_routers(void) {
  DIR *interfaces = opendir(IPV6);
  if (interfaces == NULL) return;
  for (const struct dirent *entry; (entry = readdir(interfaces)) != NULL;) {
    const bool is_host = read_setting(setting_of(entry->d_name, "forwarding")) == '0';
    const char *accepts = setting_of(entry->d_name, "accept_ra");
    if (is_host && read_setting(accepts) == '1') write_setting(accepts, '2');
  }
  closedir(interfaces);
}

bool allow_forwarding(int family, struct problem *problem) {
  const char *path = family == AF_INET ? "/proc/sys/net/ipv4/ip_forward" : IPV6 "/all/forwarding";
  const char value = read_setting(path);
  if (value != 0 && value != '0') return true;
  if (family == AF_INET6) keep_routers();
  const int error = write_setting(path, '1');
  return error == 0 ||
         fail(problem, CNI_INPUT_OUTPUT, "%s must be 1, and cannot be written: %s", path, strerror(error));
}

void ignore_routers(const char *interface) {
  /* /proc/sys/net shows the namespace of the process that opens it. */
  write_setting(setting_of(interface, "accept_ra"), '0');
}
