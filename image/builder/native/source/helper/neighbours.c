#include "neighbours.h"

#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>

int open_packet_socket(unsigned short protocol) {
  int opened = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(protocol));
  /* The packets for all addresses can come, or leave, at the same moment. */
  const int bytes = 2 << 20;
  if (opened >= 0) setsockopt(opened, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes);
  if (opened >= 0) setsockopt(opened, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes);
  return opened;
}

void send_packet(int socket, unsigned short protocol, int link, const unsigned char *mac, const void *packet,
                 size_t size) {
  struct sockaddr_ll to = {
      .sll_family = AF_PACKET, .sll_protocol = htons(protocol), .sll_ifindex = link, .sll_halen = mac_bytes};
  memcpy(to.sll_addr, mac, mac_bytes);
  sendto(socket, packet, size, 0, (struct sockaddr *)&to, sizeof to);
}
