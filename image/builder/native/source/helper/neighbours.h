/* What ARP and NDP have in common for floating addresses. */
#pragma once
#include <netinet/in.h>

#include "../cni/netlink.h"

/*
 * Other devices ignore the claim in a packet. It begins with a tag of the cluster. Of two claims with the same
 * tag, the greater one wins. `holding_byte` is 1 in announcements.
 */
enum { claim_bytes = 18, tag_bytes = 6, holding_byte = 12, mac_bytes = 6 };

/* An address of either family. IPv4 has the form ::ffff:a.b.c.d. */
typedef struct in6_addr ip_address;

static inline bool is_ipv4(ip_address address) {
  return IN6_IS_ADDR_V4MAPPED(&address);
}

static inline ip_address from_ipv4(in_addr_t address) {
  return (ip_address){.s6_addr32 = {0, 0, htonl(0xffff), address}};
}

/* The sender wants to take the address, has it, or looks for its holder. */
enum message_kind { PROBING, USING, ASKING };

struct neighbour_message {
  enum message_kind kind;
  /* `asker` is the sender's own address, for ASKING. */
  ip_address address, asker;
  /* `claim` has zeros if the packet has none. */
  unsigned char mac[mac_bytes], claim[claim_bytes];
};

/* Opens a socket for all interfaces, which never blocks. Returns -1 if it fails. */
int open_packet_socket(unsigned short protocol);

/* A failure is ignored, like a lost packet. */
void send_packet(int socket, unsigned short protocol, int link, const unsigned char *mac, const void *packet,
                 size_t size);
