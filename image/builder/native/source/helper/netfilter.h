/* The messages of the kernel's packet filter on a netlink socket. */
#pragma once
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <stdbool.h>
#include <stddef.h>

/* Returns -1 if it fails. */
int open_netfilter(void);

/* `type` includes the subsystem. `attribute` may be NULL. */
bool send_netfilter(int netlink, int type, int flags, int family, const struct nlattr *attribute);

/* Gets one message of a list. Returns false if it needs no further ones. */
typedef bool message_reader(const struct nlmsghdr *message, void *context);

/* Reads the answer to a request with NLM_F_DUMP. Returns 0 or an errno. */
int read_dump(int netlink, message_reader *read, void *context);

int family_of(const struct nlmsghdr *message);

/* These return NULL if the attribute is missing. `nest` may be NULL. */
const struct nlattr *attribute_of(const struct nlmsghdr *message, int type);
const struct nlattr *attribute_in(const struct nlattr *nest, int type);

/* These return "" and -1 for a missing attribute. Numbers have 32 or 64 bits. */
const char *text_in(const struct nlattr *attribute);
long long number_in(const struct nlattr *attribute);

/* The family's name for `nft`. */
const char *family_name(int family);
