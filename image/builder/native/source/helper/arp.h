/* Sends and receives the ARP packets of floating addresses (RFC 826, RFC 5227). */
#pragma once
#include "neighbours.h"

/* Returns -1 if it fails. */
int open_arp(void);

/* Broadcasts a probe (PROBING) or an announcement (USING). The kernel answers questions by itself. */
void send_arp(int arp, const struct interface *link, enum message_kind kind, ip_address address,
              const unsigned char *claim);

/* Returns the index of the packet's interface, 0 for a packet to ignore, or -1 if no packet waits. */
int receive_arp(int arp, struct neighbour_message *message);
