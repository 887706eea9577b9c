/* Sums up a directory tree in one number that changes when a file is written. It reads no file. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "file-stamps.h"
#include "operations.h"
#include "paths.h"
#include "walk.h"

/* The kernel's clock for files advances at least this often. */
enum { tick_milliseconds = 20 };

struct survey {
  struct timespec began;
  long long max_milliseconds;
  uint64_t *sum;
};

/* Programs make these files even if they only read their data. */
static bool is_scratch(const char *name, const struct stat *status) {
  if (S_ISSOCK(status->st_mode) || S_ISFIFO(status->st_mode)) return true;
  if (!S_ISREG(status->st_mode)) return false;
  if (fnmatch("*-shm", name, 0) == 0) return true;
  return status->st_size == 0 && (fnmatch("*-wal", name, 0) == 0 || fnmatch("*-journal", name, 0) == 0);
}

/* Makes sure that each later write gives the file another time than the one that was just read. */
static bool arm(const struct visited *visited, struct problem *problem) {
  const long long age = milliseconds_since(CLOCK_REALTIME, visited->status.st_mtim);
  if (age >= 0 && age < tick_milliseconds) usleep(tick_milliseconds * 1000);
  int file = open(path_of(visited->file).text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  const bool is_armed =
      (file >= 0 && arm_times(file)) || fail(problem, errno, "\"%s\": %s", visited->name, strerror(errno));
  if (file >= 0) close(file);
  return is_armed;
}

static bool add_entry(const struct visited *visited, const void *context, struct problem *problem) {
  const struct survey *survey = context;
  if (milliseconds_since(CLOCK_MONOTONIC, survey->began) >= survey->max_milliseconds || has_client_left())
    return fail(problem, ETIMEDOUT, "The directory tree has too many files for a fingerprint");
  if (visited->parent < 0 || is_scratch(visited->name, &visited->status)) return true;
  struct stat parent, status = visited->status;
  if (fstat(visited->parent, &parent) != 0) return fail(problem, errno, "%s", strerror(errno));
  if (S_ISDIR(status.st_mode)) status = (struct stat){.st_ino = status.st_ino, .st_mode = status.st_mode};
  /* The inode of the parent stands for its path, which is part of the parent's own entry. */
  uint64_t hash = hash_status(hash_bytes(parent.st_ino, visited->name, strlen(visited->name)), &status);
  char link[4096];
  const ssize_t length = S_ISLNK(status.st_mode) ? readlinkat(visited->file, "", link, sizeof link) : 0;
  if (length > 0) hash = hash_bytes(hash, link, (size_t)length);
  *survey->sum += hash;
  return !S_ISREG(status.st_mode) || arm(visited, problem);
}

bool fingerprint(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int top = open_place(&place, problem);
  if (top < 0) return false;
  if (!has_reliable_times(top))
    return fail(problem, EOPNOTSUPP, "The file system of %.500s does not record every write", place.shown);
  uint64_t sum = 0;
  struct survey survey = {.max_milliseconds = number_field(request, "seconds") * 1000, .sum = &sum};
  clock_gettime(CLOCK_MONOTONIC, &survey.began);
  const struct visitor visitor = {.visit = add_entry, .context = &survey, .skips_mounts = true};
  if (!walk_opened(top, place.name, &visitor, problem)) return false;
  snprintf(answer_text, sizeof answer_text, "%016" PRIx64, sum);
  return true;
}
