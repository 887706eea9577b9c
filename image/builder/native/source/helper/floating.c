#include "floating.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "arp.h"
#include "held-addresses.h"
#include "ndp.h"
#include "operations.h"

enum { max_addresses = 1024 + 256, announce_milliseconds = 1000, max_seconds = 86400 };
enum action { LISTEN, PROBE, TAKE, KEEP, action_count };
enum group { SERVICES, API, group_count };

struct order {
  ip_address address;
  char link[16];
  enum action action;
  unsigned char claim[claim_bytes];
};

struct floating {
  struct order order;
  struct interface link;
  bool is_held;
  long long renewed_at, announced_at;
  /* Since the last report: a device that uses the address, and the greatest claims. Zeros mean none. */
  struct {
    unsigned char mac[mac_bytes], holder[claim_bytes], candidate[claim_bytes];
  } heard;
};

static struct floating table[max_addresses];
/* `ndp` and `memberships` are opened for the first IPv6 address. The latter only joins multicast groups. */
static int count, arp = -1, ndp = -1, memberships = -1;
static enum group group;
static long long lifetime_seconds, permit_ends_at;
static bool is_report_due;
/* For each group, the process of its newest connection. All processes share this memory. */
static volatile pid_t *keepers;

static long long now(void) {
  struct timespec time;
  clock_gettime(CLOCK_BOOTTIME, &time);
  return time.tv_sec * 1000LL + time.tv_nsec / 1000000;
}

static bool is_zero(const void *bytes, size_t size) {
  static const struct floating zeros;
  return memcmp(bytes, &zeros, size) == 0;
}

static struct floating *find(ip_address address) {
  for (struct floating *one = table; one < table + count; one += 1)
    if (IN6_ARE_ADDR_EQUAL(&one->order.address, &address)) return one;
  return NULL;
}

static void release(struct floating *one) {
  if (one->is_held) drop_address(one->order.address);
  one->is_held = false;
}

static void tell(const struct floating *one, enum message_kind kind) {
  const struct order *order = &one->order;
  if (is_ipv4(order->address)) send_arp(arp, &one->link, kind, order->address, order->claim);
  else send_ndp(ndp, &one->link, kind, order->address, order->claim);
}

/* Returns 0 or an errno. Each request joins again, because two addresses can have the same group. */
static int set_membership(const struct floating *one, int option) {
  if (is_ipv4(one->order.address) || one->link.index == 0) return 0;
  const struct ipv6_mreq questions = question_group(one->order.address, one->link.index);
  const int result = setsockopt(memberships, IPPROTO_IPV6, option, &questions, sizeof questions);
  return result == 0 || errno == EADDRINUSE ? 0 : errno;
}

static void compare_claims(struct floating *one, const struct neighbour_message *message) {
  const bool is_probe = message->kind == PROBING;
  if (memcmp(message->claim, one->order.claim, tag_bytes) != 0) return;
  unsigned char *greatest = is_probe ? one->heard.candidate : one->heard.holder;
  if (memcmp(message->claim, greatest, claim_bytes) > 0) memcpy(greatest, message->claim, claim_bytes);
  const int comparison = memcmp(message->claim, one->order.claim, claim_bytes);
  if (comparison > 0) release(one);
  /* Clients have just learned the other holder's MAC. Correct that at once. */
  else if (comparison < 0 && !is_probe) one->announced_at = 0;
}

static bool has_expired(const struct floating *one, long long time) {
  return time >= permit_ends_at || time - one->renewed_at >= lifetime_seconds * 1000;
}

static void hear(const struct neighbour_message *message, int link) {
  struct floating *one = find(message->address);
  if (one == NULL || one->link.index != link || memcmp(message->mac, one->link.mac, mac_bytes) == 0) return;
  if (message->kind == USING) memcpy(one->heard.mac, message->mac, mac_bytes);
  if (message->kind != ASKING) compare_claims(one, message);
  if (message->kind != USING && !is_ipv4(message->address) && one->is_held && !has_expired(one, now()))
    answer_ndp(ndp, &one->link, message, one->order.claim);
}

static void hear_from(int socket, int receive(int, struct neighbour_message *)) {
  struct neighbour_message message;
  /* With this limit, a flood of packets cannot prevent renewals. */
  for (int left = 8 * max_addresses, link; left > 0 && (link = receive(socket, &message)) >= 0; left -= 1)
    if (link > 0) hear(&message, link);
}

static void hear_all(void) {
  /* A newer connection has adopted the addresses. */
  if (keepers[group] != getpid()) _exit(0);
  hear_from(arp, receive_arp);
  if (ndp >= 0) hear_from(ndp, receive_ndp);
}

/* Renews and announces what is due. Returns the milliseconds until the next call; -1 if nothing is held. */
static int keep_all(void) {
  const long long time = now();
  int wait = -1;
  for (struct floating *one = table; one < table + count; one += 1) {
    const ip_address address = one->order.address;
    /* If the lifetime has ended, another node may have the address by now. */
    if (has_expired(one, time)) release(one);
    if (!one->is_held) continue;
    if (time - one->announced_at >= announce_milliseconds) {
      const bool is_due = time - one->renewed_at >= lifetime_seconds * 1000 / 4;
      if (is_due && hold_address(address, (unsigned)lifetime_seconds) == 0) one->renewed_at = time;
      tell(one, USING);
      one->announced_at = time;
    }
    const int left = (int)(one->announced_at + announce_milliseconds - time);
    if (wait < 0 || left < wait) wait = left;
  }
  return wait;
}

static bool read_address(const char *text, ip_address *address) {
  *address = from_ipv4(0);
  if (inet_pton(AF_INET, text, &address->s6_addr32[3]) == 1) return true;
  /* Loopback, multicast and the other forms of IPv4 begin with one of these bytes. */
  return inet_pton(AF_INET6, text, address) == 1 && address->s6_addr[0] != 0 && address->s6_addr[0] != 0xff;
}

static bool read_order(const char *text, size_t length, struct order *order) {
  static const char *const actions[] = {"listen", "probe", "take", "keep"};
  char line[128] = "", address[INET6_ADDRSTRLEN], action[8], claim[2 * claim_bytes + 1], rest;
  if (length >= sizeof line) return false;
  memcpy(line, text, length);
  if (sscanf(line, "%45s %15s %7s %36[0-9a-f]%c", address, order->link, action, claim, &rest) != 4 ||
      strlen(claim) != 2 * claim_bytes || !read_address(address, &order->address))
    return false;
  for (int index = 0; index < claim_bytes; index += 1)
    sscanf(claim + 2 * index, "%2hhx", &order->claim[index]);
  order->action = LISTEN;
  while (order->action < action_count && strcmp(action, actions[order->action]) != 0) order->action += 1;
  order->claim[holding_byte] = order->action >= TAKE;
  return order->action < action_count;
}

static void forget_others(const struct order *orders, int listed) {
  for (int index = count - 1; index >= 0; index -= 1) {
    int at = 0;
    while (at < listed && !IN6_ARE_ADDR_EQUAL(&orders[at].address, &table[index].order.address)) at += 1;
    if (at < listed) continue;
    release(&table[index]);
    set_membership(&table[index], IPV6_LEAVE_GROUP);
    table[index] = table[--count];
  }
}

/* Returns 0 or an errno. */
static int obey(const struct order *order, struct interface link) {
  struct floating *one = find(order->address);
  const bool is_new = one == NULL;
  if (is_new) {
    one = &table[count++];
    *one = (struct floating){.is_held = is_address_held(order->address)};
  }
  /*
   * The agent may have decided long ago. Of two nodes that have probed, at least one has heard the other
   * since its own probe, so they cannot both pass this check.
   */
  const bool is_free = one->order.action == PROBE && is_zero(&one->heard, sizeof one->heard);
  if (memcmp(one->order.claim, order->claim, claim_bytes) != 0) one->announced_at = 0;
  one->order = *order;
  if (one->link.index != link.index) set_membership(one, IPV6_LEAVE_GROUP);
  one->link = link;
  if (order->action < TAKE || !link.is_up) release(one);
  if (!link.is_up) return 0;
  int error = set_membership(one, IPV6_JOIN_GROUP);
  if (error != 0) return error;
  if (order->action == PROBE) tell(one, PROBING);
  if (!(order->action == TAKE && is_free) && !(is_new && one->is_held)) return 0;
  error = hold_address(order->address, (unsigned)lifetime_seconds);
  one->is_held = error == 0;
  one->renewed_at = now();
  return error;
}

static bool open_group(const char *name, struct problem *problem) {
  const enum group named = strcmp(name, "api") == 0 ? API : SERVICES;
  if ((named == SERVICES && strcmp(name, "services") != 0) || (arp >= 0 && named != group))
    return fail(problem, EINVAL, "floatAddresses: \"group\" must be services or api, and cannot change");
  if (arp >= 0) return true;
  arp = open_arp();
  if (arp < 0) return fail(problem, errno, "A socket for ARP cannot be opened: %s", strerror(errno));
  group = named;
  keepers[group] = getpid();
  return true;
}

static bool open_ipv6(struct problem *problem) {
  if (memberships < 0) memberships = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (memberships >= 0 && ndp < 0) ndp = open_ndp();
  return ndp >= 0 || fail(problem, errno, "A socket for NDP cannot be opened: %s", strerror(errno));
}

bool float_addresses(json_t *request, struct problem *problem) {
  static struct order orders[max_addresses];
  int listed = 0;
  for (const char *next = string_field(request, "input"); *next != '\0'; listed += 1) {
    const size_t length = strcspn(next, "\n");
    if (listed == max_addresses || !read_order(next, length, &orders[listed]))
      return fail(problem, EINVAL,
                  "floatAddresses: line %d of at most %d must be ADDRESS INTERFACE ACTION CLAIM", listed + 1,
                  max_addresses);
    next += length + (next[length] == '\n');
  }
  const long long lifetime = number_field(request, "lifetimeSeconds");
  const long long permit = number_field(request, "permitSeconds");
  if (lifetime < 2 || lifetime > permit || permit > max_seconds)
    return fail(problem, EINVAL, "floatAddresses: use 2 <= lifetimeSeconds <= permitSeconds <= %d",
                max_seconds);
  if (!open_group(string_field(request, "group"), problem)) return false;
  for (int index = 0; index < listed; index += 1)
    if (!is_ipv4(orders[index].address) && !open_ipv6(problem)) return false;
  const int netlink = open_netlink();
  if (netlink < 0) return fail(problem, errno, "A netlink socket cannot be opened: %s", strerror(errno));
  lifetime_seconds = lifetime;
  permit_ends_at = now() + permit * 1000;
  hear_all();
  forget_others(orders, listed);
  struct interface link = {0};
  for (const struct order *order = orders; order < orders + listed; order += 1) {
    if (order == orders || strcmp(order->link, order[-1].link) != 0)
      link = find_interface(netlink, order->link);
    const int error = obey(order, link);
    if (error != 0) return fail(problem, error, "An address cannot be added: %s", netlink_reason(error));
  }
  keep_all();
  is_report_due = true;
  return true;
}

static void report_bytes(FILE *output, const char *name, const unsigned char *bytes, size_t size) {
  if (is_zero(bytes, size)) return;
  fprintf(output, ",\"%s\":\"", name);
  for (size_t index = 0; index < size; index += 1) fprintf(output, "%02x", bytes[index]);
  fputc('"', output);
}

void report_floating(FILE *output) {
  if (!is_report_due) return;
  is_report_due = false;
  fputs(",\"addresses\":{", output);
  for (struct floating *one = table; one < table + count; one += 1) {
    char text[INET6_ADDRSTRLEN];
    if (is_ipv4(one->order.address)) inet_ntop(AF_INET, &one->order.address.s6_addr32[3], text, sizeof text);
    else inet_ntop(AF_INET6, &one->order.address, text, sizeof text);
    fprintf(output, "%s\"%s\":{\"isHeld\":%s", one == table ? "" : ",", text, one->is_held ? "true" : "false");
    report_bytes(output, "mac", one->heard.mac, mac_bytes);
    report_bytes(output, "holder", one->heard.holder, claim_bytes);
    report_bytes(output, "candidate", one->heard.candidate, claim_bytes);
    fputc('}', output);
    memset(&one->heard, 0, sizeof one->heard);
  }
  fputc('}', output);
}

void float_until_input(int connection) {
  struct pollfd sources[] = {{connection, POLLIN}, {arp, POLLIN}, {ndp, POLLIN}};
  while (arp >= 0 && sources[0].revents == 0) {
    hear_all();
    const int wait = keep_all();
    if (wait < 0 && connection < 0) return;
    poll(sources, 3, wait);
  }
}

void finish_floating(void) {
  /* Services work without the agent, but the API does not. */
  if (group == API) permit_ends_at = 0;
  float_until_input(-1);
}

int floating_descriptor(void) {
  return MAX(arp, MAX(memberships, ndp));
}

bool prepare_floating(void) {
  keepers = mmap(NULL, group_count * sizeof(pid_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  return keepers != MAP_FAILED;
}
