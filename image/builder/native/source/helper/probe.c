/*
 * Sends one IPv4 packet as a pod would, and tells what becomes of it. The agent has made a pair of virtual
 * interfaces for this. The node's end is like that of a pod, and the other end stands for the pod.
 */
#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <net/ethernet.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "../cni/link.h"
#include "neighbours.h"
#include "netfilter.h"
#include "operations.h"

static const char pod_end[] = "trivet-probe";
/* `drop_verdict` is NF_DROP, whose header conflicts with those of the C library. */
enum { max_packet_bytes = 512, wait_milliseconds = 1500, drop_verdict = 0 };

/* Returns the number of bytes; 0 if the text is invalid. */
static size_t read_hexadecimal(const char *text, unsigned char bytes[max_packet_bytes]) {
  const size_t length = strlen(text);
  if (length % 2 != 0 || length > 2 * max_packet_bytes || strspn(text, "0123456789abcdef") != length) return 0;
  for (size_t index = 0; index < length; index += 1) {
    const int digit = text[index] <= '9' ? text[index] - '0' : text[index] - 'a' + 10;
    bytes[index / 2] = (unsigned char)(index % 2 == 0 ? digit << 4 : bytes[index / 2] | digit);
  }
  return length / 2;
}

/* The kernel reports only on packets that a rule has marked with `nftrace`. Returns -1 if it fails. */
static int open_traces(void) {
  const int traces = open_netfilter();
  const struct sockaddr_nl group = {.nl_family = AF_NETLINK, .nl_groups = 1 << (NFNLGRP_NFTRACE - 1)};
  return traces >= 0 && bind(traces, (const struct sockaddr *)&group, sizeof group) == 0 ? traces : -1;
}

static void note_drop(int traces) {
  _Alignas(struct nlmsghdr) char bytes[8192];
  const struct nlmsghdr *trace = (const void *)bytes;
  const ssize_t size = recv(traces, bytes, sizeof bytes, MSG_DONTWAIT);
  if (size <= 0 || !NLMSG_OK(trace, (size_t)size)) return;
  const struct nlattr *verdict = attribute_in(attribute_of(trace, NFTA_TRACE_VERDICT), NFTA_VERDICT_CODE);
  if (number_in(verdict) != drop_verdict && number_in(attribute_of(trace, NFTA_TRACE_POLICY)) != drop_verdict)
    return;
  snprintf(answer_text, max_answer_text, "dropped\n%s %s\n%s", family_name(family_of(trace)),
           text_in(attribute_of(trace, NFTA_TRACE_TABLE)), text_in(attribute_of(trace, NFTA_TRACE_CHAIN)));
}

/* TCP and UDP have their destination port at the same place. */
static bool has_arrived(int packets, int protocol, long long port) {
  unsigned char packet[max_packet_bytes] = {0};
  if (recv(packets, packet, sizeof packet, 0) < 24) return false;
  const unsigned char *ports = packet + (packet[0] & 0x0f) * 4;
  return packet[9] == protocol && (ports[2] << 8 | ports[3]) == port;
}

static long long now_milliseconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

bool probe_path(json_t *request, struct problem *problem) {
  unsigned char packet[max_packet_bytes];
  const size_t size = read_hexadecimal(string_field(request, "input"), packet);
  if (size < 24) return fail(problem, EINVAL, "probePath: \"input\" must be an IPv4 packet, in hexadecimal digits");
  const struct interface link = find_interface(open_netlink(), pod_end);
  if (!link.is_up) return fail(problem, ENODEV, "The interface %s is missing or down", pod_end);
  const int packets = open_packet_socket(0);
  const struct sockaddr_ll only = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_IP), .sll_ifindex = link.index};
  if (packets < 0 || bind(packets, (const struct sockaddr *)&only, sizeof only) != 0)
    return fail(problem, errno, "A packet socket cannot be opened: %s", strerror(errno));
  struct pollfd sockets[] = {{.fd = packets, .events = POLLIN}, {.fd = open_traces(), .events = POLLIN}};
  strcpy(answer_text, "lost");
  send_packet(packets, ETH_P_IP, link.index, node_mac, packet, size);
  const long long end = now_milliseconds() + wait_milliseconds;
  for (long long left = wait_milliseconds; left > 0 && poll(sockets, 2, (int)left) > 0;
       left = end - now_milliseconds()) {
    if (sockets[1].revents != 0) note_drop(sockets[1].fd);
    if (sockets[0].revents != 0 && has_arrived(packets, packet[9], number_field(request, "port"))) {
      strcpy(answer_text, "arrived");
      break;
    }
  }
  return true;
}
