/*
 * Keeps the sockets of a local node's DNS server open, as trivet-dns.socket does in the image. Questions then
 * wait while the agent restarts.
 *
 *   dns-sockets hold ADDRESS PORT   opens the sockets, and stays in the background
 *   dns-sockets pass COMMAND...     runs the command with the sockets, as described in sd_listen_fds(3)
 */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { socket_count = 2, first_descriptor = 3 };

static const struct sockaddr_un holder = {.sun_family = AF_UNIX, .sun_path = "/run/dns-sockets"};

/* A message has one byte, and carries the UDP socket and then the TCP socket. */
static int sockets[socket_count];
static char byte;
static struct iovec data = {.iov_base = &byte, .iov_len = 1};
static _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof sockets)];
static struct msghdr message = {
    .msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};

static int check(int result, const char *action) {
  if (result < 0) err(1, "cannot %s", action);
  return result;
}

static int open_socket(int type, const char *address, const char *port) {
  const struct sockaddr_in own = {
      .sin_family = AF_INET, .sin_port = htons(atoi(port)), .sin_addr.s_addr = inet_addr(address)};
  int descriptor = check(socket(AF_INET, type, 0), "open a socket");
  /* The agent adds the address later. */
  check(setsockopt(descriptor, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)), "set IP_FREEBIND");
  check(bind(descriptor, &own, sizeof own), "bind the address of the DNS server");
  if (type == SOCK_STREAM) check(listen(descriptor, SOMAXCONN), "listen for questions");
  return descriptor;
}

static _Noreturn void hold(const char *address, const char *port) {
  sockets[0] = open_socket(SOCK_DGRAM, address, port);
  sockets[1] = open_socket(SOCK_STREAM, address, port);
  struct cmsghdr *header = CMSG_FIRSTHDR(&message);
  header->cmsg_len = CMSG_LEN(sizeof sockets);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  memcpy(CMSG_DATA(header), sockets, sizeof sockets);
  int listener = check(socket(AF_UNIX, SOCK_STREAM, 0), "open a socket");
  umask(077);
  check(bind(listener, &holder, sizeof holder), "bind the holder's socket");
  check(listen(listener, SOMAXCONN), "listen for the agent");
  check(daemon(0, 0), "go to the background");
  for (;;) {
    int connection = accept(listener, NULL, NULL);
    if (connection < 0) {
      sleep(1);
      continue;
    }
    /* This fails only if the caller has ended. Its successor asks again. */
    sendmsg(connection, &message, MSG_NOSIGNAL);
    close(connection);
  }
}

static void receive_sockets(int connection) {
  check(recvmsg(connection, &message, MSG_CMSG_CLOEXEC), "receive the sockets");
  const struct cmsghdr *header = CMSG_FIRSTHDR(&message);
  if (header == NULL || header->cmsg_len != CMSG_LEN(sizeof sockets)) errx(1, "the holder sent no sockets");
  memcpy(sockets, CMSG_DATA(header), sizeof sockets);
  /* Copy both first, because a received socket may have one of the wanted numbers. */
  for (int index = 0; index < socket_count; index++)
    sockets[index] =
        check(fcntl(sockets[index], F_DUPFD_CLOEXEC, first_descriptor + socket_count), "copy a socket");
  for (int index = 0; index < socket_count; index++)
    check(dup2(sockets[index], first_descriptor + index), "renumber a socket");
  char process[16];
  snprintf(process, sizeof process, "%d", getpid());
  setenv("LISTEN_PID", process, 1);
  setenv("LISTEN_FDS", "2", 1);
  setenv("LISTEN_FDNAMES", "dns:dns", 1);
}

static _Noreturn void pass(char **command) {
  int connection = check(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), "open a socket");
  if (connect(connection, &holder, sizeof holder) == 0)
    receive_sockets(connection);
  else
    warn("the holder has ended, so the agent opens the sockets itself");
  execv(command[0], command);
  err(1, "cannot run %s", command[0]);
}

int main(int count, char **arguments) {
  if (count == 4 && strcmp(arguments[1], "hold") == 0) hold(arguments[2], arguments[3]);
  if (count > 2 && strcmp(arguments[1], "pass") == 0) pass(arguments + 2);
  errx(2, "usage: dns-sockets hold ADDRESS PORT | pass COMMAND...");
}
