/*
 * Sends and receives the neighbour discovery of floating IPv6 addresses (RFC 4861, RFC 4862). The kernel does
 * not answer for an address on `lo`. A packet socket is used, because the helper's unit forbids IP traffic.
 */
#pragma once
#include "neighbours.h"

/* Returns -1 if it fails. */
int open_ndp(void);

/* Multicasts a probe (PROBING) or an announcement (USING). */
void send_ndp(int ndp, const struct interface *link, enum message_kind kind, ip_address address,
              const unsigned char *claim);

/* Tells the sender of a question or of a probe that this machine has the address. */
void answer_ndp(int ndp, const struct interface *link, const struct neighbour_message *question,
                const unsigned char *claim);

/* Returns the index of the packet's interface, 0 for a packet to ignore, or -1 if no packet waits. */
int receive_ndp(int ndp, struct neighbour_message *message);

/* Cards and switches pass questions about an address only to the members of this multicast group. */
struct ipv6_mreq question_group(ip_address address, int link);
