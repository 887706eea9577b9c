/*
 * A writer cannot let go of a hanging disk: DRBD panics when a request that it has abandoned ends after all.
 * After a reset, the other copy takes over as after a power cut. This is not the agent's job, because the
 * agent usually hangs on the same disk.
 */
#include "disk-guard.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* As in runtime/components/storage: volume-object.ts and node/drbd.ts. */
enum { max_volumes = 500, first_loop = 1000 };

struct watched {
  unsigned long long ended;
  int stalled_seconds;
};

/* Adds the requests of a loop device that have ended, and those that wait. (Documentation/block/stat.rst) */
static void count_requests(const char *root, int loop, unsigned long long *ended, unsigned long long *waiting) {
  char path[512];
  snprintf(path, sizeof path, "%s/sys/block/loop%d/stat", root, loop);
  FILE *file = fopen(path, "re");
  if (file == NULL) return;
  unsigned long long reads, writes, running;
  if (fscanf(file, "%llu %*u %*u %*u %llu %*u %*u %*u %llu", &reads, &writes, &running) == 3) {
    *ended += reads + writes;
    *waiting += running;
  }
  fclose(file);
}

static void write_text(const char *root, const char *name, const char *text) {
  char path[512];
  snprintf(path, sizeof path, "%s%s", root, name);
  const int file = open(path, O_WRONLY | O_CLOEXEC);
  if (file >= 0) dprintf(file, "%s", text);
  close(file);
}

/* Returns the longest time for which a writer's disk has ended no request, although one was waiting. */
static int look(const char *root, struct watched all[static max_volumes]) {
  char path[512], line[256], role[16];
  bool is_writer[max_volumes] = {false};
  snprintf(path, sizeof path, "%s/proc/drbd", root);
  FILE *devices = fopen(path, "re");
  for (int minor; devices != NULL && fgets(line, sizeof line, devices) != NULL;)
    if (sscanf(line, "%d: cs:%*s ro:%15[^/]", &minor, role) == 2 && minor >= 0 && minor < max_volumes)
      is_writer[minor] = strcmp(role, "Primary") == 0;
  if (devices != NULL) fclose(devices);
  int longest = 0;
  for (int minor = 0; minor < max_volumes; minor += 1) {
    unsigned long long ended = 0, waiting = 0;
    for (int part = 0; is_writer[minor] && part < 2; part += 1)
      count_requests(root, first_loop + 2 * minor + part, &ended, &waiting);
    const bool is_stalled = waiting > 0 && ended == all[minor].ended;
    all[minor] = (struct watched){ended, is_stalled ? all[minor].stalled_seconds + 1 : 0};
    if (all[minor].stalled_seconds > longest) longest = all[minor].stalled_seconds;
  }
  return longest;
}

int guard_disks(const char *seconds, const char *root) {
  const int limit = atoi(seconds);
  if (limit < 1) {
    fprintf(stderr, "guard-disks: the limit must be a number of seconds, at least 1\n");
    return 2;
  }
  /* The program's own pages are on a disk too. */
  if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0) perror("guard-disks: its memory cannot be locked");
  static struct watched all[max_volumes];
  /* Counting looks ignores the time in which a virtual machine was paused. */
  for (;; sleep(1)) {
    if (look(root, all) < limit) continue;
    write_text(root, "/dev/kmsg", "<0>trivet: the disk of a replicated volume hangs, so the machine is reset\n");
    /* The line gets a moment to reach a syslog server. */
    sleep(1);
    /* Unlike reboot(2), this waits for no driver. */
    write_text(root, "/proc/sysrq-trigger", "b");
  }
}
