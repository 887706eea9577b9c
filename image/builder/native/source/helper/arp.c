#include "arp.h"

#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>

/* Ethernet and IPv4, and the lengths of their addresses. */
static const unsigned char format[] = {0, 1, 8, 0, 6, 4};

/* The claim fills the padding of the shortest Ethernet frame. */
struct __attribute__((packed)) arp_packet {
  unsigned char format[6];
  unsigned short operation;
  unsigned char sender_mac[mac_bytes];
  in_addr_t sender;
  unsigned char target_mac[mac_bytes];
  in_addr_t target;
  unsigned char claim[claim_bytes];
};

int open_arp(void) {
  return open_packet_socket(ETH_P_ARP);
}

void send_arp(int arp, const struct interface *link, enum message_kind kind, ip_address address,
              const unsigned char *claim) {
  static const unsigned char all[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
  const in_addr_t target = address.s6_addr32[3];
  struct arp_packet packet = {
      .operation = htons(ARPOP_REQUEST), .sender = kind == PROBING ? 0 : target, .target = target};
  memcpy(packet.format, format, sizeof format);
  memcpy(packet.sender_mac, link->mac, mac_bytes);
  memcpy(packet.claim, claim, claim_bytes);
  send_packet(arp, ETH_P_ARP, link->index, all, &packet, sizeof packet);
}

int receive_arp(int arp, struct neighbour_message *message) {
  struct sockaddr_ll from = {0};
  socklen_t length = sizeof from;
  struct arp_packet packet = {0};
  ssize_t size = recvfrom(arp, &packet, sizeof packet, 0, (struct sockaddr *)&from, &length);
  if (size < 0) return -1;
  /* The packets of other VLANs arrive as PACKET_OTHERHOST. */
  bool is_valid = (size_t)size >= offsetof(struct arp_packet, claim) &&
                  from.sll_pkttype != PACKET_OTHERHOST && memcmp(packet.format, format, sizeof format) == 0;
  const bool is_probe = packet.sender == 0;
  *message = (struct neighbour_message){.kind = is_probe ? PROBING : USING,
                                        .address = from_ipv4(is_probe ? packet.target : packet.sender)};
  memcpy(message->mac, packet.sender_mac, mac_bytes);
  /* Some devices make their reply from the request, and so repeat its padding. */
  if (packet.operation == htons(ARPOP_REQUEST)) memcpy(message->claim, packet.claim, claim_bytes);
  return is_valid ? from.sll_ifindex : 0;
}
