/* Limits the size of a directory tree by a project quota of ext4. (quotactl(2), ioctl_xfs_fssetxattr(2)) */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <linux/quota.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"
#include "walk.h"

static bool control(int directory, unsigned command, unsigned id, struct if_dqblk *quota) {
  return syscall(SYS_quotactl_fd, directory, QCMD(command, PRJQUOTA), id, quota) == 0;
}

/* 0 bytes means no limit. Writes nothing to the disk if the limit is right already. */
static bool set_limit(int directory, unsigned project, unsigned long long bytes, struct problem *problem) {
  struct if_dqblk now, wanted = {.dqb_bhardlimit = (bytes + QIF_DQBLKSIZE - 1) / QIF_DQBLKSIZE,
                                 .dqb_valid = QIF_BLIMITS};
  if (control(directory, Q_GETQUOTA, project, &now) && now.dqb_bhardlimit == wanted.dqb_bhardlimit)
    return true;
  return control(directory, Q_SETQUOTA, project, &wanted) ||
         fail(problem, errno, "The quota cannot be set: %s", strerror(errno));
}

static bool join_project(const struct visited *visited, const void *project, struct problem *problem) {
  const bool is_directory = S_ISDIR(visited->status.st_mode);
  if (!is_directory && !S_ISREG(visited->status.st_mode)) return true;
  /* ioctl needs more than O_PATH. This path refers to the open file, so it cannot be redirected. */
  char path[32];
  snprintf(path, sizeof path, "/proc/self/fd/%d", visited->file);
  int file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  struct fsxattr attributes = {0};
  bool is_done = file >= 0 && ioctl(file, FS_IOC_FSGETXATTR, &attributes) == 0;
  if (is_done && attributes.fsx_projid != *(const unsigned *)project) {
    attributes.fsx_projid = *(const unsigned *)project;
    if (is_directory) attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
    is_done = attributes.fsx_xflags & FS_XFLAG_IMMUTABLE || ioctl(file, FS_IOC_FSSETXATTR, &attributes) == 0;
  }
  if (!is_done) fail(problem, errno, "\"%s\" cannot get a quota: %s", visited->name, strerror(errno));
  if (file >= 0) close(file);
  return is_done;
}

/* The top joins last, so an interrupted walk is repeated. The second walk finds the files made meanwhile. */
static bool join_tree(int directory, const char *name, unsigned project, struct problem *problem) {
  const struct visitor visitor = {.visit = join_project, .context = &project, .skips_mounts = true};
  /* A deleted directory with the same inode may have left its limit. */
  return set_limit(directory, project, 0, problem) && walk_opened(dup(directory), name, &visitor, problem) &&
         walk_opened(dup(directory), name, &visitor, problem);
}

static bool has_quotas(int directory) {
  struct statfs system;
  struct if_dqblk quota;
  return fstatfs(directory, &system) == 0 && system.f_type == EXT4_SUPER_MAGIC &&
         control(directory, Q_GETQUOTA, 0, &quota);
}

bool limit_size(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int directory = open_beneath(place.directory, place.path, O_RDONLY | O_DIRECTORY);
  struct stat status;
  if (directory < 0 || fstat(directory, &status) != 0) return fail_at(&place, problem);
  if (!has_quotas(directory)) return fail(problem, EOPNOTSUPP, "The file system has no project quotas");
  /* The inode's number is unique without a list. The highest bit avoids the numbers that people choose. */
  const unsigned project = (unsigned)status.st_ino ^ 0x80000000u;
  const long long size = number_field(request, "sizeBytes");
  if (size < 0) return set_limit(directory, project, 0, problem);
  struct fsxattr attributes;
  if (ioctl(directory, FS_IOC_FSGETXATTR, &attributes) != 0) return fail_at(&place, problem);
  if (attributes.fsx_projid != project && !join_tree(directory, place.name, project, problem)) return false;
  /* This replaces the mount option prjquota, with which a partition without quotas would not mount. */
  if (!control(directory, Q_QUOTAON, QFMT_VFS_V1, NULL) && errno != EEXIST)
    return fail(problem, errno, "Quotas cannot be switched on: %s", strerror(errno));
  return set_limit(directory, project, (unsigned long long)size, problem);
}
