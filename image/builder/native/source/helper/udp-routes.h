/* The input of `forgetStaleConnections`: the endpoints to which the connections of each frontend may lead. */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "../problem.h"

/* In network byte order. Unused bytes are 0, and there is no padding, so memcmp can compare addresses. */
struct udp_address {
  unsigned char address[16];
  uint16_t port;
};

struct udp_route {
  struct udp_address frontend, endpoint;
};

struct udp_routes {
  int family;
  size_t count;
  struct udp_route *sorted;
};

/* Reads lines of the form `ADDRESS PORT [ADDRESS PORT]`. The caller frees `sorted`, also after a failure. */
bool parse_udp_routes(const char *text, struct udp_routes *routes, struct problem *problem);

/* Whether the route's frontend is listed, but not with the route's endpoint. Port 0 lists all other ports. */
bool is_stale_route(const struct udp_routes *routes, const struct udp_route *route);
