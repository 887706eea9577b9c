/* The addresses for the pods of this node, from the network configuration. */
#pragma once
#include <netinet/in.h>

#include "../json.h"
#include "../problem.h"

struct range {
  int family;
  /* The number of bytes in an address. */
  int size;
  unsigned char first[16];
  int prefix;
  /* The node's own address, which is the source of its packets to pods. */
  unsigned char node[16];
  /* The range as text. */
  const char *text;
};

/*
 * The ranges of one or two families. Each pod is given a number. In each range, it gets the address at that
 * offset. So 10.42.1.7 and fd42::7 belong to the same pod.
 */
struct network {
  struct range ranges[2];
  int range_count;
  /* The largest number that a pod can have. The smallest is 1. */
  unsigned last;
  /* 0: the kernel's default. */
  unsigned mtu;
};

bool read_network(json_t *configuration, struct network *network, struct problem *problem);

/* Writes the address with this number to `address`, which has room for 16 bytes. */
void address_of(const struct range *range, unsigned number, unsigned char *address);

/* Whether the node itself has one of the addresses with this number. */
bool is_node_number(const struct network *network, unsigned number);
