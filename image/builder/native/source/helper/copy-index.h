/*
 * Remembers which files a pass of a copy has read, so that the next pass can skip them. A stamp is a hash of a
 * file's path, inode, size and times. A missing index only costs time.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct stamps {
  uint64_t *values;
  size_t count;
};

/* Reads an index and removes it, because a pass that ends halfway leaves the target in another state. */
struct stamps take_stamps(int directory, const char *name);

struct stamps make_stamps(void);
/* Only for the result of `take_stamps`. */
bool has_stamp(const struct stamps *stamps, uint64_t stamp);
/* Only for the result of `make_stamps`. */
void add_stamp(struct stamps *stamps, uint64_t stamp);
void save_stamps(const struct stamps *stamps, int directory, const char *name);

/* The start of every stamp. It differs after each boot, because a power cut can part times from contents. */
uint64_t seed_stamps(const char *source, const char *target);
