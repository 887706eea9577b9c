/*
 * Freezes pods for a backup. They are thawed when the connection closes or the time is over, so an agent that
 * dies or hangs cannot leave them frozen.
 */
#include "freezer.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"

enum { max_cgroups = 256, max_seconds = 3600 };

struct freezer {
  const char *hierarchy, *control, *freeze, *thaw, *state, *frozen;
};
static const struct freezer version_2 = {".", "cgroup.freeze", "1", "0", "cgroup.events", "frozen 1"};
static const struct freezer version_1 = {"freezer", "freezer.state", "FROZEN",
                                         "THAWED",  "freezer.state", "FROZEN"};

static const char *cgroups[max_cgroups];
static size_t count;

/* Opens a cgroup's control file for writing, or its state for reading. Returns -1 on failure. */
static int open_freezer(const char *cgroup, int flags, const struct freezer **freezer, struct problem *problem) {
  struct place place;
  if (!find_cgroup(cgroup, &place, problem)) return -1;
  *freezer = faccessat(place.directory, "cgroup.procs", F_OK, 0) == 0 ? &version_2 : &version_1;
  char path[sizeof place.path + 32];
  snprintf(path, sizeof path, "%s/%s/%s", (*freezer)->hierarchy, place.path,
           flags == O_WRONLY ? (*freezer)->control : (*freezer)->state);
  int file = open_beneath(place.directory, path, flags);
  if (file < 0) fail_at(&place, problem);
  close(place.directory);
  return file;
}

static bool set_frozen(const char *cgroup, bool is_frozen, struct problem *problem) {
  const struct freezer *freezer;
  int file = open_freezer(cgroup, O_WRONLY, &freezer, problem);
  if (file < 0) return false;
  const char *word = is_frozen ? freezer->freeze : freezer->thaw;
  bool is_set = write(file, word, strlen(word)) > 0 ||
                fail(problem, errno, "The cgroup %.300s cannot be frozen: %s", cgroup, strerror(errno));
  close(file);
  return is_set;
}

/* A process stops only after its current write. The alarm limits the wait. */
static bool freeze(const char *cgroup, struct problem *problem) {
  /* Version 1 can miss a process that has just started, so the order is repeated. */
  while (set_frozen(cgroup, true, problem)) {
    const struct freezer *freezer;
    char state[128] = "";
    int file = open_freezer(cgroup, O_RDONLY, &freezer, problem);
    if (file < 0) return false;
    ssize_t length = read(file, state, sizeof state - 1);
    close(file);
    if (length > 0 && strstr(state, freezer->frozen) != NULL) return true;
    usleep(10000);
  }
  return false;
}

void thaw_cgroups(void) {
  struct problem ignored;
  for (size_t index = 0; index < count; index += 1) set_frozen(cgroups[index], false, &ignored);
  count = 0;
}

static void thaw_and_exit(int signal) {
  (void)signal;
  thaw_cgroups();
  _exit(0);
}

bool freeze_cgroups(json_t *request, struct problem *problem) {
  const long long seconds = number_field(request, "seconds");
  if (seconds < 1 || seconds > max_seconds)
    return fail(problem, EINVAL, "freezeCgroups: \"seconds\" must be from 1 to %d", max_seconds);
  thaw_cgroups();
  signal(SIGALRM, thaw_and_exit);
  signal(SIGTERM, thaw_and_exit);
  alarm((unsigned)seconds);
  char *lines = strdup(string_field(request, "input"));
  while (lines != NULL && count < max_cgroups) cgroups[count++] = strsep(&lines, "\n");
  bool is_frozen = (count > 0 && lines == NULL) ||
                   fail(problem, E2BIG, "freezeCgroups: \"input\" can have at most %d lines", max_cgroups);
  for (size_t index = 0; is_frozen && index < count; index += 1) is_frozen = freeze(cgroups[index], problem);
  if (!is_frozen) thaw_cgroups();
  return is_frozen;
}
