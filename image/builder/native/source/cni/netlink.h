/* Reads and changes the kernel's network configuration with rtnetlink(7), one request at a time. */
#pragma once
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <stdbool.h>
#include <stddef.h>

/* Large enough for every request of this program. */
struct netlink_request {
  union {
    struct nlmsghdr header;
    char bytes[1024];
  };
};

struct netlink_answer {
  union {
    struct nlmsghdr header;
    char bytes[16384];
  };
};

/* Opens a socket that stays in the current network namespace. Returns -1 if it fails. */
int open_netlink(void);

/* Begins a request with its fixed part, such as a struct ifinfomsg. */
void begin_request(struct netlink_request *request, int type, int flags, const void *fixed, size_t size);
void add_attribute(struct netlink_request *request, int type, const void *data, size_t size);
/* Begins a nested attribute, optionally with a fixed part. Returns the value for end_nest. */
size_t begin_nest(struct netlink_request *request, int type, const void *fixed, size_t size);
void end_nest(struct netlink_request *request, size_t nest);

/* Sends the request and waits. Returns 0 or an errno. `answer` may be NULL if only the result matters. */
int exchange(int socket, struct netlink_request *request, struct netlink_answer *answer);

/*
 * The reason why the last request failed: the kernel's message if it sent one, otherwise the text of `error`.
 */
const char *netlink_reason(int error);

/*
 * Finds an attribute in an answer whose fixed part has `size` bytes, and returns its data. Returns NULL if
 * the attribute is missing or has fewer than `length` bytes.
 */
const void *find_attribute(const struct netlink_answer *answer, size_t size, int type, size_t length);

struct interface {
  /* 0 if the interface does not exist in the socket's namespace. */
  int index;
  bool is_up;
  unsigned char mac[6];
};

struct interface find_interface(int socket, const char *name);

/* Switches on an interface. Returns 0 or an errno. */
int switch_on(int socket, int interface);
