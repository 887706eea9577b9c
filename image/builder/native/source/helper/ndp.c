#include "ndp.h"

#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>

/* A packet with this hop limit has passed no router. The claim's option is one for experiments (RFC 4727). */
enum { hop_limit = 255, claim_option = 253, claim_option_bytes = 24, option_unit_bytes = 8 };

/* Solicitations and advertisements have the same layout. */
struct ndp_packet {
  struct ip6_hdr ip;
  struct icmp6_hdr icmp;
  ip_address target;
  unsigned char options[1436];
};

static const ip_address all_nodes = {.s6_addr = {0xff, 2, [15] = 1}};

int open_ndp(void) {
  /* Without this filter, the helper would get all IPv6 traffic of the machine. */
  struct sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct ip6_hdr, ip6_nxt)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_ICMPV6 << 8 | hop_limit, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, sizeof(struct ndp_packet)),
      BPF_STMT(BPF_RET | BPF_K, 0),
  };
  const struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
  const int ndp = open_packet_socket(ETH_P_IPV6);
  return ndp < 0 || setsockopt(ndp, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0 ? -1 : ndp;
}

struct ipv6_mreq question_group(ip_address address, int link) {
  const unsigned char *own = address.s6_addr;
  return (struct ipv6_mreq){{.s6_addr = {0xff, 2, [11] = 1, 0xff, own[13], own[14], own[15]}}, (unsigned)link};
}

/* Returns 0 for a packet that has the right checksum. The packet's length must be even. */
static unsigned short checksum_of(const struct ndp_packet *packet) {
  const unsigned char *bytes = (const unsigned char *)packet;
  const unsigned length = ntohs(packet->ip.ip6_plen);
  unsigned sum = length + IPPROTO_ICMPV6;
  for (size_t at = offsetof(struct ip6_hdr, ip6_src); at < sizeof packet->ip + length; at += 2)
    sum += (unsigned)(bytes[at] << 8 | bytes[at + 1]);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return htons((unsigned short)~sum);
}

/* Adds the options and the fixed fields. Without `mac`, the destination must be a multicast group. */
static void complete_and_send(int ndp, const struct interface *link, const unsigned char *mac,
                              struct ndp_packet *packet, const unsigned char *claim) {
  unsigned char *option = packet->options;
  if (packet->icmp.icmp6_type == ND_NEIGHBOR_ADVERT) {
    packet->icmp.icmp6_data32[0] |= ND_NA_FLAG_OVERRIDE;
    packet->ip.ip6_src = packet->target;
    option[0] = ND_OPT_TARGET_LINKADDR;
    option[1] = 1;
    memcpy(option + 2, link->mac, mac_bytes);
    option += option_unit_bytes;
  }
  option[0] = claim_option;
  option[1] = claim_option_bytes / option_unit_bytes;
  memcpy(option + 2, claim, claim_bytes);
  const size_t size = (size_t)(option + claim_option_bytes - (unsigned char *)packet);
  packet->ip.ip6_flow = htonl(6u << 28);
  packet->ip.ip6_plen = htons((unsigned short)(size - sizeof packet->ip));
  packet->ip.ip6_nxt = IPPROTO_ICMPV6;
  packet->ip.ip6_hlim = hop_limit;
  packet->icmp.icmp6_cksum = checksum_of(packet);
  unsigned char group[mac_bytes] = {0x33, 0x33};
  memcpy(group + 2, packet->ip.ip6_dst.s6_addr + 12, 4);
  send_packet(ndp, ETH_P_IPV6, link->index, mac == NULL ? group : mac, packet, size);
}

void send_ndp(int ndp, const struct interface *link, enum message_kind kind, ip_address address,
              const unsigned char *claim) {
  struct ndp_packet packet = {.target = address};
  packet.ip.ip6_dst = kind == PROBING ? question_group(address, 0).ipv6mr_multiaddr : all_nodes;
  packet.icmp.icmp6_type = kind == PROBING ? ND_NEIGHBOR_SOLICIT : ND_NEIGHBOR_ADVERT;
  complete_and_send(ndp, link, NULL, &packet, claim);
}

void answer_ndp(int ndp, const struct interface *link, const struct neighbour_message *question,
                const unsigned char *claim) {
  struct ndp_packet packet = {.target = question->address};
  /* The sender of a probe has no address yet. */
  const bool is_probe = question->kind == PROBING;
  packet.ip.ip6_dst = is_probe ? all_nodes : question->asker;
  packet.icmp.icmp6_type = ND_NEIGHBOR_ADVERT;
  packet.icmp.icmp6_data32[0] = is_probe ? 0 : ND_NA_FLAG_SOLICITED;
  complete_and_send(ndp, link, is_probe ? NULL : question->mac, &packet, claim);
}

/* Returns false if an option has an impossible length. `size` is a multiple of the unit. */
static bool read_options(const unsigned char *options, size_t size, struct neighbour_message *message) {
  for (size_t at = 0, length; at < size; at += length) {
    length = (size_t)options[at + 1] * option_unit_bytes;
    if (length == 0 || length > size - at) return false;
    if (options[at] == claim_option && length == claim_option_bytes)
      memcpy(message->claim, options + at + 2, claim_bytes);
  }
  return true;
}

int receive_ndp(int ndp, struct neighbour_message *message) {
  struct sockaddr_ll from = {0};
  socklen_t length = sizeof from;
  struct ndp_packet packet = {0};
  const ssize_t received = recvfrom(ndp, &packet, sizeof packet, 0, (struct sockaddr *)&from, &length);
  if (received < 0) return -1;
  const size_t size = sizeof packet.ip + ntohs(packet.ip.ip6_plen), fixed = offsetof(struct ndp_packet, options);
  const int type = packet.icmp.icmp6_type;
  if (size < fixed || size > (size_t)received || size % option_unit_bytes != 0 ||
      from.sll_pkttype == PACKET_OTHERHOST || packet.ip.ip6_nxt != IPPROTO_ICMPV6 ||
      packet.ip.ip6_hlim != hop_limit || (type != ND_NEIGHBOR_SOLICIT && type != ND_NEIGHBOR_ADVERT) ||
      packet.icmp.icmp6_code != 0 || checksum_of(&packet) != 0 || is_ipv4(packet.target))
    return 0;
  *message = (struct neighbour_message){.kind = USING, .address = packet.target, .asker = packet.ip.ip6_src};
  if (type == ND_NEIGHBOR_SOLICIT) message->kind = IN6_IS_ADDR_UNSPECIFIED(&message->asker) ? PROBING : ASKING;
  memcpy(message->mac, from.sll_addr, mac_bytes);
  return read_options(packet.options, size - fixed, message) ? from.sll_ifindex : 0;
}
