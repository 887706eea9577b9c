#include "udp-routes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int compare_frontends(const void *one, const void *other) {
  return memcmp(one, other, sizeof(struct udp_address));
}

static int compare_routes(const void *one, const void *other) {
  return memcmp(one, other, sizeof(struct udp_route));
}

/* Returns the text after the port, or NULL if the address or the port is invalid. */
static const char *parse_address(const char *text, int family, struct udp_address *result) {
  char address[INET6_ADDRSTRLEN] = {0}, *end;
  const size_t length = strcspn(text, " ");
  if (length >= sizeof address || text[length] != ' ' || strspn(text + length + 1, "0123456789") == 0)
    return NULL;
  memcpy(address, text, length);
  const unsigned long port = strtoul(text + length + 1, &end, 10);
  result->port = htons((uint16_t)port);
  return port <= 65535 && inet_pton(family, address, result->address) == 1 ? end : NULL;
}

bool parse_udp_routes(const char *text, struct udp_routes *routes, struct problem *problem) {
  size_t lines = 1;
  for (const char *next = text; *next != '\0'; next += 1) lines += *next == '\n';
  *routes = (struct udp_routes){.family = strchr(text, ':') == NULL ? AF_INET : AF_INET6,
                                .sorted = calloc(lines, sizeof(struct udp_route))};
  if (routes->sorted == NULL) return fail(problem, ENOMEM, "There is no memory for %zu lines", lines);
  while (*text != '\0') {
    struct udp_route *route = &routes->sorted[routes->count++];
    text = parse_address(text, routes->family, &route->frontend);
    if (text != NULL && *text == ' ') text = parse_address(text + 1, routes->family, &route->endpoint);
    if (text == NULL || (*text != '\n' && *text != '\0')) {
      return fail(problem, EINVAL,
                  "forgetStaleConnections: line %zu of \"input\" must be ADDRESS PORT [ADDRESS PORT], and all"
                  " addresses must be of one family",
                  routes->count);
    }
    text += *text == '\n';
  }
  qsort(routes->sorted, routes->count, sizeof(struct udp_route), compare_routes);
  return true;
}

static bool has(const struct udp_routes *routes, const struct udp_route *route,
                int (*compare)(const void *, const void *)) {
  return bsearch(route, routes->sorted, routes->count, sizeof *route, compare) != NULL;
}

bool is_stale_route(const struct udp_routes *routes, const struct udp_route *route) {
  if (has(routes, route, compare_frontends)) return !has(routes, route, compare_routes);
  struct udp_route portless = *route;
  portless.frontend.port = portless.endpoint.port = 0;
  return has(routes, &portless, compare_frontends) && !has(routes, &portless, compare_routes);
}
