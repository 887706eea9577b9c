/* Joins the client's connection to another Unix socket, and keeps that one open if the client dies. */
#include <errno.h>
#include <linux/capability.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "operations.h"

/* Without capabilities, the process reaches only the sockets that the agent itself can reach. */
static bool drop_capabilities(void) {
  struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  const struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {0};
  return syscall(SYS_capset, &header, none) == 0;
}

/* Returns false at the end of `from`. Discards what `to` no longer takes. */
static bool forward(int from, int to) {
  char data[16384];
  const ssize_t size = read(from, data, sizeof data);
  for (ssize_t done = 0, written = 0; done < size && written >= 0; done += written)
    written = write(to, data + done, (size_t)(size - done));
  return size > 0;
}

/* The client speaks first, so that it never reads the server's data together with the helper's answer. */
static void join(int client, int server, unsigned linger_seconds) {
  if (!forward(client, server)) return;
  struct pollfd ends[] = {{.fd = client, .events = POLLIN}, {.fd = server, .events = POLLIN}};
  while (poll(ends, 2, -1) > 0) {
    if (ends[1].revents != 0 && !forward(server, client)) return;
    if (ends[0].revents == 0 || forward(client, server)) continue;
    if (linger_seconds == 0) return;
    ends[0].fd = -1;
    alarm(linger_seconds);
  }
}

bool relay(json_t *request, struct problem *problem) {
  const char *path = string_field(request, "path");
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path)
    return fail(problem, ENAMETOOLONG, "relay: \"path\" is too long for a socket");
  strcpy(address.sun_path, path);
  const int server = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (server < 0 || !drop_capabilities() || connect(server, (struct sockaddr *)&address, sizeof address) != 0)
    return fail(problem, errno, "%s cannot be reached: %s", path, strerror(errno));
  fputs("{\"ok\":true}\n", client_output);
  fflush(client_output);
  join(fileno(client_output), server, (unsigned)number_field(request, "lingerSeconds"));
  _exit(0);
}
