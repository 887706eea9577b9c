/* Cgroups of pods (cgroup v2). containerd creates the containers' cgroups in them. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"
#include "walk.h"

/* The settings that a request may write. */
static const char *const settings[] = {
    "cpu.max",    "cpu.weight", "memory.high",      "memory.low",      "memory.max",
    "memory.min", "pids.max",   "memory.oom.group", "memory.swap.max", "cgroup.kill",
    "cpuset.cpus",
};

/* The controllers that pods use, if the kernel has them. */
static const char *const controllers[] = {"cpu", "cpuset", "hugetlb", "io", "memory", "pids"};

static bool write_setting(int directory, const char *name, const char *value, struct problem *problem) {
  int file = open_beneath(directory, name, O_WRONLY);
  const size_t length = strlen(value);
  if (file >= 0 && write(file, value, length) == (ssize_t)length) {
    close(file);
    return true;
  }
  return fail(problem, errno, "The cgroup's %s cannot be set to \"%.100s\": %s", name, value,
              strerror(errno));
}

/* Enables the controllers for the cgroups in this directory, so that each can have its own limits. */
static bool enable_controllers(int directory, struct problem *problem) {
  char available[256] = " ";
  int file = open_beneath(directory, "cgroup.controllers", O_RDONLY);
  ssize_t length = file < 0 ? -1 : read(file, available + 1, sizeof available - 3);
  if (length < 0) return fail(problem, errno, "cgroup.controllers cannot be read: %s", strerror(errno));
  close(file);
  /* The file has one line of names. Put a space on both sides of each name, to find only whole names. */
  available[length > 0 ? length : 1] = ' ';
  for (size_t index = 0; index < sizeof controllers / sizeof controllers[0]; index += 1) {
    char word[16];
    snprintf(word, sizeof word, " %s ", controllers[index]);
    if (strstr(available, word) == NULL) continue;
    snprintf(word, sizeof word, "+%s", controllers[index]);
    if (!write_setting(directory, "cgroup.subtree_control", word, problem)) return false;
  }
  return true;
}

static bool check_settings(json_t *wanted, struct problem *problem) {
  const char *name;
  json_t *value;
  json_object_foreach(wanted, name, value) {
    size_t index = 0;
    const size_t count = sizeof settings / sizeof settings[0];
    while (index < count && strcmp(name, settings[index]) != 0) index += 1;
    if (index == count) {
      return fail(problem, EINVAL,
                  "makeCgroup: \"settings\" cannot have \"%.100s\". It may have cpu.max, cpu.weight,"
                  " memory.{high,low,max,min,oom.group,swap.max}, cgroup.kill, cpuset.cpus and pids.max",
                  name);
    }
    if (!json_is_string(value)) {
      return fail(problem, EINVAL, "makeCgroup: \"%s\" in \"settings\" must be a text, such as \"max\"",
                  name);
    }
  }
  return true;
}

bool make_cgroup(json_t *request, struct problem *problem) {
  json_t *wanted = json_object_get(request, "settings");
  struct place place;
  if (!check_settings(wanted, problem) ||
      !find_cgroup(string_field(request, "path"), &place, problem)) {
    return false;
  }
  int directory = place.directory;
  char *next = place.path;
  while (next != NULL) {
    const char *name = strsep(&next, "/");
    if (!enable_controllers(directory, problem)) return false;
    if (mkdirat(directory, name, 0755) != 0 && errno != EEXIST) return fail_at(&place, problem);
    directory = open_beneath(directory, name, O_PATH | O_DIRECTORY);
    if (directory < 0) return fail_at(&place, problem);
  }
  const char *name;
  json_t *value;
  json_object_foreach(wanted, name, value) {
    if (!write_setting(directory, name, json_string_value(value), problem)) return false;
  }
  return true;
}

/* rmdir on the cgroup's directory removes the cgroup. The kernel's files in it need not be deleted first. */
static bool remove_visited(const struct visited *visited, const void *context, struct problem *problem) {
  (void)context;
  if (!S_ISDIR(visited->status.st_mode) || unlinkat(visited->parent, visited->name, AT_REMOVEDIR) == 0)
    return true;
  return fail(problem, errno, "The cgroup \"%s\" cannot be removed: %s", visited->name,
              errno == EBUSY ? "it still has processes" : strerror(errno));
}

static bool remove_in(int hierarchy, const struct place *place, struct problem *problem) {
  int parent = open_beneath(hierarchy, place->parent, O_PATH | O_DIRECTORY);
  if (parent < 0) return errno == ENOENT || fail_at(place, problem);
  bool is_removed = walk(parent, place->name, &(struct visitor){.visit = remove_visited}, problem);
  close(parent);
  return is_removed;
}

/* With cgroups v1, the runtime creates a pod's cgroup in each hierarchy, and removes only the containers'. */
static bool remove_in_each_hierarchy(const struct place *place, struct problem *problem) {
  int top = open_beneath(place->directory, ".", O_RDONLY | O_DIRECTORY);
  DIR *entries = top < 0 ? NULL : fdopendir(top);
  if (entries == NULL) return fail_at(place, problem);
  bool is_removed = true;
  for (struct dirent *entry; is_removed && (entry = readdir(entries)) != NULL;) {
    /* Links, such as cpu for cpu,cpuacct, cannot be opened. Their targets have entries of their own. */
    int hierarchy = entry->d_name[0] == '.' ? -1 : open_beneath(top, entry->d_name, O_PATH | O_DIRECTORY);
    if (hierarchy < 0) continue;
    is_removed = remove_in(hierarchy, place, problem);
    close(hierarchy);
  }
  closedir(entries);
  return is_removed;
}

bool remove_cgroup(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_cgroup(string_field(request, "path"), &place, problem)) return false;
  const bool is_unified = faccessat(place.directory, "cgroup.procs", F_OK, 0) == 0;
  return is_unified ? remove_in(place.directory, &place, problem) : remove_in_each_hierarchy(&place, problem);
}
