#include "addresses.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "plugin.h"

static const char path[] = "/run/trivet/addresses";
/* An entry is created under this name and then renamed, which replaces the old entry in one step. */
static const char unfinished[] = ".new";

int lock_addresses(struct problem *problem) {
  mkdir("/run/trivet", 0755);
  mkdir(path, 0755);
  int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory >= 0 && flock(directory, LOCK_EX) == 0) return directory;
  fail(problem, CNI_INPUT_OUTPUT, "The directory of the pods' addresses, %s, cannot be used: %s", path,
       strerror(errno));
  return -1;
}

/* Reads the owner of an entry, or `-TIME` if it was released. Returns false if there is no such entry. */
static bool read_entry(int directory, const char *name, char text[256]) {
  ssize_t length = readlinkat(directory, name, text, 255);
  if (length < 0) return false;
  text[length] = '\0';
  return true;
}

static bool write_entry(int directory, const char *name, const char *text, struct problem *problem) {
  unlinkat(directory, unfinished, 0);
  if (symlinkat(text, directory, unfinished) == 0 && renameat(directory, unfinished, directory, name) == 0)
    return true;
  return fail(problem, CNI_INPUT_OUTPUT, "The entry %s/%s cannot be written: %s", path, name,
              strerror(errno));
}

/* An entry is named after the pod's address in the first range. */
static const char *entry_name(const struct network *network, unsigned number) {
  static char name[INET6_ADDRSTRLEN];
  unsigned char address[16];
  address_of(&network->ranges[0], number, address);
  inet_ntop(network->ranges[0].family, address, name, sizeof name);
  return name;
}

unsigned find_number(int directory, const struct network *network, const char *owner) {
  char text[256];
  for (unsigned number = 1; number <= network->last; number += 1) {
    if (read_entry(directory, entry_name(network, number), text) && strcmp(text, owner) == 0) return number;
  }
  return 0;
}

/* Returns the number that has been free for longest; 0 if all are in use. */
static unsigned find_free(int directory, const struct network *network) {
  unsigned found = 0;
  unsigned long long oldest = ULLONG_MAX;
  for (unsigned number = 1; number <= network->last; number += 1) {
    char text[256];
    if (is_node_number(network, number)) continue;
    if (!read_entry(directory, entry_name(network, number), text)) return number;
    if (text[0] != '-') continue;
    unsigned long long time = strtoull(text + 1, NULL, 10);
    if (time < oldest) {
      oldest = time;
      found = number;
    }
  }
  return found;
}

static unsigned find_abandoned(int directory, const struct network *network,
                               bool (*is_alive)(const char *owner, void *context), void *context) {
  for (unsigned number = 1; number <= network->last; number += 1) {
    char text[256];
    if (is_node_number(network, number)) continue;
    if (read_entry(directory, entry_name(network, number), text) && !is_alive(text, context)) return number;
  }
  return 0;
}

unsigned take_number(int directory, const struct network *network, const char *owner,
                     bool (*is_alive)(const char *owner, void *context), void *context,
                     struct problem *problem) {
  unsigned number = find_number(directory, network, owner);
  if (number != 0) return number;
  number = find_free(directory, network);
  if (number == 0) number = find_abandoned(directory, network, is_alive, context);
  if (number == 0) {
    fail(problem, CNI_TRY_AGAIN_LATER,
         "All addresses for pods on this node (%s) are in use. Delete pods here, or let them run on others",
         network->ranges[0].text);
    return 0;
  }
  return write_entry(directory, entry_name(network, number), owner, problem) ? number : 0;
}

bool take_reserved(int directory, const struct network *network, const char *owner, const char *arguments,
                   struct problem *problem) {
  const char *found = arguments == NULL ? NULL : strstr(arguments, "K8S_POD_UID=");
  if (found == NULL) return true;
  const char *uid = strchr(found, '=') + 1;
  char reservation[256];
  snprintf(reservation, sizeof reservation, "=%.*s", (int)strcspn(uid, ";"), uid);
  unsigned number = find_number(directory, network, reservation);
  if (number == 0 || is_node_number(network, number)) return true;
  return write_entry(directory, entry_name(network, number), owner, problem);
}

bool release_addresses(int directory, const char *owner, struct problem *problem) {
  /* Use the time since boot: it never goes back, and /run is empty after a boot. */
  struct timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  char free_since[32];
  snprintf(free_since, sizeof free_since, "-%lld%09ld", (long long)now.tv_sec, now.tv_nsec);
  DIR *entries = fdopendir(openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (entries == NULL) return fail(problem, CNI_INPUT_OUTPUT, "%s cannot be read: %s", path, strerror(errno));
  bool is_done = true;
  for (struct dirent *entry = readdir(entries); is_done && entry != NULL; entry = readdir(entries)) {
    char text[256];
    if (!read_entry(directory, entry->d_name, text) || strcmp(text, owner) != 0) continue;
    is_done = write_entry(directory, entry->d_name, free_since, problem);
  }
  closedir(entries);
  return is_done;
}
