/* Owners, groups and modes of volumes. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"
#include "walk.h"

/* chmod for a file opened with O_PATH, which fchmod refuses. */
static int change_mode(int file, mode_t mode) {
  char path[32];
  snprintf(path, sizeof path, "/proc/self/fd/%d", file);
  return chmod(path, mode);
}

bool set_owner(json_t *request, struct problem *problem) {
  const long long mode = number_field(request, "mode");
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int file = open_place(&place, problem);
  if (file < 0) return false;
  /* A missing field gives -1, which leaves the user or the group unchanged. */
  const uid_t new_user = (uid_t)number_field(request, "user");
  const gid_t new_group = (gid_t)number_field(request, "group");
  if (fchownat(file, "", new_user, new_group, AT_EMPTY_PATH) != 0) return fail_at(&place, problem);
  /* Set the mode last, because changing the owner clears the setuid and setgid bits. */
  return mode < 0 || change_mode(file, (mode_t)mode) == 0 || fail_at(&place, problem);
}

struct sharing {
  gid_t group;
  bool is_read_only;
};

static mode_t shared_mode(mode_t old, const struct sharing *sharing) {
  return old | (sharing->is_read_only ? 0440 : 0660) | (S_ISDIR(old) ? S_ISGID | 0110 : 0) |
         (old & 0111 ? S_IXGRP : 0);
}

static bool share(const struct visited *visited, const void *context, struct problem *problem) {
  const struct sharing *sharing = context;
  const mode_t old = visited->status.st_mode, mode = shared_mode(old, sharing);
  /* Write nothing for a file that is already right, because every new pod walks its volumes again. */
  if (visited->status.st_gid == sharing->group && mode == old) return true;
  bool is_done = visited->status.st_gid == sharing->group ||
                 fchownat(visited->file, "", (uid_t)-1, sharing->group, AT_EMPTY_PATH) == 0;
  if (is_done && !S_ISLNK(old)) is_done = change_mode(visited->file, mode & 07777) == 0;
  return is_done ||
         fail(problem, errno, "The group of \"%s\" cannot be changed: %s", visited->name, strerror(errno));
}

bool share_with_group(json_t *request, struct problem *problem) {
  const struct sharing sharing = {.group = (gid_t)number_field(request, "group"),
                                  .is_read_only = has_flag(request, "readOnly")};
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  /* Open the volume here, because it may be a mount, which walk() would skip. */
  int volume = open_place(&place, problem);
  if (volume < 0) return false;
  /* The walk changes the root last, so a matching root means that an earlier walk was complete. */
  struct stat root;
  if (has_flag(request, "onRootMismatch") && fstat(volume, &root) == 0 && root.st_gid == sharing.group &&
      root.st_mode == shared_mode(root.st_mode, &sharing))
    return true;
  return walk_opened(volume, place.name,
                     &(struct visitor){.visit = share, .context = &sharing, .skips_mounts = true}, problem);
}
