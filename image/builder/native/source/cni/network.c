#include "network.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "plugin.h"

/*
 * The numbers that are given to pods stay below this limit, even if the range has more addresses. The limit
 * saves memory: every address that was ever used leaves a symbolic link in /run. A node has a few hundred
 * pods at most.
 */
enum { max_numbers = 4096 };

/* Parses ADDRESS or, if `prefix` is not NULL, ADDRESS/PREFIX. Returns the family; 0 if it is invalid. */
static int parse_address(const char *text, unsigned char *address, int *prefix) {
  char copy[INET6_ADDRSTRLEN + 4];
  if (text == NULL || strlen(text) >= sizeof copy) return 0;
  strcpy(copy, text);
  char *slash = strchr(copy, '/');
  if ((slash != NULL) != (prefix != NULL)) return 0;
  if (slash != NULL) *slash = '\0';
  int family = strchr(copy, ':') == NULL ? AF_INET : AF_INET6;
  if (inet_pton(family, copy, address) != 1) return 0;
  if (slash == NULL) return family;
  size_t digits = strspn(slash + 1, "0123456789");
  if (digits == 0 || digits > 3 || slash[1 + digits] != '\0') return 0;
  *prefix = atoi(slash + 1);
  return *prefix <= (family == AF_INET ? 32 : 128) ? family : 0;
}

static bool has_host_bits(const struct range *range) {
  for (int bit = range->prefix; bit < range->size * 8; bit += 1) {
    if (range->first[bit / 8] & (0x80 >> (bit % 8))) return true;
  }
  return false;
}

/*
 * The largest number for a pod. Leaves out the last address of an IPv4 range, which may be a broadcast
 * address.
 */
static unsigned last_number(const struct range *range) {
  int bits = range->size * 8 - range->prefix;
  if (bits >= 12) return max_numbers - (range->family == AF_INET && bits == 12 ? 2 : 1);
  unsigned count = 1u << bits;
  unsigned unusable = range->family == AF_INET ? 2 : 1;
  return count > unusable ? count - unusable : 0;
}

static bool read_range(json_t *value, int index, struct range *range, struct problem *problem) {
  range->text = string_field(value, "pods");
  range->family = parse_address(range->text, range->first, &range->prefix);
  range->size = range->family == AF_INET ? 4 : 16;
  if (range->family == 0 || has_host_bits(range) || last_number(range) < 2) {
    return fail(problem, CNI_INVALID_CONFIGURATION,
                "\"ranges[%d].pods\" in the network configuration must be this node's pod range, such as"
                " 10.42.1.0/24",
                index);
  }
  const char *node = string_field(value, "node");
  if (parse_address(node, range->node, NULL) != range->family) {
    return fail(
        problem, CNI_INVALID_CONFIGURATION,
        "\"ranges[%d].node\" in the network configuration must be this node's own address of the same family,"
        " such as 10.42.1.1",
        index);
  }
  return true;
}

bool read_network(json_t *configuration, struct network *network, struct problem *problem) {
  memset(network, 0, sizeof *network);
  json_t *ranges = json_object_get(configuration, "ranges");
  const size_t count = json_array_size(ranges);
  for (size_t index = 0; index < count && index < 2; index += 1) {
    json_t *range = json_array_get(ranges, index);
    struct range *place = &network->ranges[network->range_count];
    if (!read_range(range, network->range_count, place, problem)) return false;
    unsigned last = last_number(place);
    if (network->range_count == 0 || last < network->last) network->last = last;
    network->range_count += 1;
  }
  if (count == 0 || count > 2 || (count == 2 && network->ranges[0].family == network->ranges[1].family)) {
    return fail(
        problem, CNI_INVALID_CONFIGURATION,
        "\"ranges\" in the network configuration must have one or two ranges: one for IPv4, one for IPv6");
  }
  const bool has_mtu = json_object_get(configuration, "mtu") != NULL;
  const long long mtu = number_field(configuration, "mtu");
  /* IPv6 needs links of at least 1280 bytes. */
  if (has_mtu && (mtu < 1280 || mtu > 65535)) {
    return fail(problem, CNI_INVALID_CONFIGURATION,
                "\"mtu\" in the network configuration must be a number from 1280 to 65535");
  }
  network->mtu = has_mtu ? (unsigned)mtu : 0;
  return true;
}

void address_of(const struct range *range, unsigned number, unsigned char *address) {
  memcpy(address, range->first, sizeof range->first);
  /* The bits of `first` after the prefix are 0, so the number can be inserted there. */
  address[range->size - 1] |= (unsigned char)number;
  address[range->size - 2] |= (unsigned char)(number >> 8);
}

bool is_node_number(const struct network *network, unsigned number) {
  for (int index = 0; index < network->range_count; index += 1) {
    const struct range *range = &network->ranges[index];
    unsigned char address[16];
    address_of(range, number, address);
    if (memcmp(address, range->node, (size_t)range->size) == 0) return true;
  }
  return false;
}
