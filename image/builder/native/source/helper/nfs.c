/* Mounts NFS with the kernel alone. The agent resolves the server's name and chooses the version. (nfs(5)) */
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mounts.h"
#include "operations.h"
#include "paths.h"

/* Asks only the kernel, because statfs would ask the server. */
static bool is_nfs_mount(int parent, const char *name) {
  struct statx status;
  const int flags = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC;
  if (statx(parent, name, flags, STATX_MNT_ID, &status) != 0 || status.stx_dev_major != 0 ||
      !(status.stx_attributes & STATX_ATTR_MOUNT_ROOT))
    return false;
  FILE *mounts = fopen("/proc/self/mountinfo", "re");
  if (mounts == NULL) return false;
  char *line = NULL;
  size_t room = 0;
  bool is_nfs = false;
  while (!is_nfs && getline(&line, &room, mounts) > 0)
    is_nfs = strtoull(line, NULL, 10) == status.stx_mnt_id && strstr(line, " - nfs") != NULL;
  free(line);
  fclose(mounts);
  return is_nfs;
}

int hand_over_nfs(int parent, const char *name) {
  int ends[2];
  if (!is_nfs_mount(parent, name) || pipe2(ends, O_CLOEXEC) != 0) return -1;
  const int mount = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  const pid_t child = fork();
  if (child == 0) {
    /* Fork again, so that nobody has to wait for the process. */
    if (fork() != 0) _exit(0);
    dup2(ends[0], 0);
    dup2(mount, 1);
    close_range(2, ~0u, 0);
    char byte;
    _exit(read(0, &byte, 1) != 0);
  }
  if (child > 0) waitpid(child, NULL, 0);
  close(mount);
  close(ends[0]);
  return ends[1];
}

/* Returns the attribute for an option of the mount, or 0 for an option of the file system. */
static unsigned attribute_of(const char *option) {
  if (strcmp(option, "ro") == 0) return MOUNT_ATTR_RDONLY;
  if (strcmp(option, "nosuid") == 0) return MOUNT_ATTR_NOSUID;
  if (strcmp(option, "nodev") == 0) return MOUNT_ATTR_NODEV;
  return strcmp(option, "noexec") == 0 ? MOUNT_ATTR_NOEXEC : 0;
}

static bool set_options(int context, const char *options, unsigned *attributes, struct problem *problem) {
  char text[4096];
  if (strlen(options) >= sizeof text) return fail(problem, EINVAL, "the mount options are too long");
  for (char *rest = strcpy(text, options); rest != NULL;) {
    char *value = strsep(&rest, ",");
    const char *name = strsep(&value, "=");
    *attributes |= attribute_of(name);
    if (attribute_of(name) == 0 &&
        fsconfig(context, value == NULL ? FSCONFIG_SET_FLAG : FSCONFIG_SET_STRING, name, value, 0) != 0)
      return fail(problem, EINVAL, "the mount option \"%.100s\" is unknown, or has a wrong value", name);
  }
  return true;
}

bool mount_nfs(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "target"), &place, problem)) return false;
  int target = open_place(&place, problem);
  if (target < 0) return false;
  if (is_nfs_mount(target, "")) return true;
  int context = fsopen("nfs", FSOPEN_CLOEXEC);
  if (context < 0) return fail(problem, errno, "%s", strerror(errno));
  if (fsconfig(context, FSCONFIG_SET_STRING, "source", string_field(request, "source"), 0) != 0)
    return fail(problem, ENAMETOOLONG, "server and path may have at most 255 bytes together");
  unsigned attributes = 0;
  if (!set_options(context, string_field(request, "options"), &attributes, problem)) return false;
  const bool is_connected = fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
  int mount = is_connected ? fsmount(context, FSMOUNT_CLOEXEC, attributes) : -1;
  if (mount < 0) return fail(problem, errno, "%s", strerror(errno));
  return move_mount(mount, "", target, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0 ||
         fail_at(&place, problem);
}
