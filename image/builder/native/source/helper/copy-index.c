#include "copy-index.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "file-stamps.h"
#include "paths.h"

/* An index has at most this many files, in 8 MiB. Each pass reads the further ones. */
enum { max_stamps = 1 << 20 };

static int compare(const void *one, const void *other) {
  const uint64_t left = *(const uint64_t *)one, right = *(const uint64_t *)other;
  return (left > right) - (left < right);
}

struct stamps make_stamps(void) {
  return (struct stamps){.values = malloc(max_stamps * sizeof(uint64_t))};
}

struct stamps take_stamps(int directory, const char *name) {
  struct stamps stamps = make_stamps();
  int file = open_beneath(directory, name, O_RDONLY | O_NONBLOCK);
  if (file < 0 || unlinkat(directory, name, 0) != 0 || stamps.values == NULL) return stamps;
  const ssize_t bytes = read(file, stamps.values, max_stamps * sizeof(uint64_t));
  stamps.count = bytes < 0 ? 0 : (size_t)bytes / sizeof(uint64_t);
  qsort(stamps.values, stamps.count, sizeof(uint64_t), compare);
  return stamps;
}

bool has_stamp(const struct stamps *stamps, uint64_t stamp) {
  return stamps->count > 0 && bsearch(&stamp, stamps->values, stamps->count, sizeof stamp, compare) != NULL;
}

void add_stamp(struct stamps *stamps, uint64_t stamp) {
  if (stamps->values != NULL && stamps->count < max_stamps) stamps->values[stamps->count++] = stamp;
}

void save_stamps(const struct stamps *stamps, int directory, const char *name) {
  int file = openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file >= 0 && write(file, stamps->values, stamps->count * sizeof(uint64_t)) < 0)
    unlinkat(directory, name, 0);
}

uint64_t seed_stamps(const char *source, const char *target) {
  char boot[64] = "";
  /* Without the ID of the boot, no stamp of another process may match. */
  const bool has_boot = read(open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC), boot, 36) > 0;
  const uint64_t hash = hash_bytes(has_boot ? 0 : (uint64_t)getpid(), boot, sizeof boot);
  return hash_bytes(hash_bytes(hash, source, strlen(source)), target, strlen(target));
}
