/*
 * Makes the tree of a new volume equal to that of another one (docs/decisions/storage.md). A pod may change
 * the source meanwhile, so each entry is opened once, without following links. No pod may have the target.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "copy-file.h"
#include "copy-index.h"
#include "file-stamps.h"
#include "operations.h"
#include "paths.h"
#include "walk.h"

/* A file that was changed more recently may be changed again without getting another time. */
enum { settled_milliseconds = 2000 };
/* The copy fails if the paths of files with several hard links need more memory. */
enum { max_link_bytes = 64 << 20 };

/* An inode that has several names, and the first of them. */
struct link {
  ino_t inode;
  char path[];
};

struct pass {
  int target_top;
  bool is_last, trusts_times;
  uint64_t seed;
  struct room room;
  struct stamps known, read;
  /* Trees of `struct link`: the source's inodes that were copied, and the target's inodes that were used. */
  void *copied, *used;
  size_t link_bytes;
  /* The present entry, from the top. Its length also limits the recursion. */
  char path[4096];
};

/* An entry of a directory. `file` is opened with O_PATH, and is -1 if the entry is missing. */
struct item {
  int parent, file;
  const char *name;
  struct stat status;
};

static bool copy_directory(struct pass *pass, int source, int target);

/* A mount in a volume counts as missing. */
static bool open_entry(struct item *entry) {
  const struct open_how how = {.flags = O_PATH | O_NOFOLLOW | O_CLOEXEC,
                               .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV};
  entry->file = (int)syscall(SYS_openat2, entry->parent, entry->name, &how, sizeof how);
  return entry->file < 0 ? errno == ENOENT || errno == EXDEV : fstat(entry->file, &entry->status) == 0;
}

/* Keeps errno, so that it can follow a failure. */
static void release(int file) {
  const int error = errno;
  if (file >= 0) close(file);
  errno = error;
}

static bool unlink_visited(const struct visited *visited, const void *context, struct problem *problem) {
  (void)context;
  return unlinkat(visited->parent, visited->name, S_ISDIR(visited->status.st_mode) ? AT_REMOVEDIR : 0) == 0 ||
         fail(problem, errno, "%s", strerror(errno));
}

static bool remove_entry(int parent, const char *name) {
  struct problem problem;
  return walk(parent, name, &(struct visitor){.visit = unlink_visited}, &problem) ||
         (errno = problem.code, false);
}

static int compare_links(const void *one, const void *other) {
  const ino_t left = ((const struct link *)one)->inode, right = ((const struct link *)other)->inode;
  return (left > right) - (left < right);
}

static const struct link *find_link(void *const *tree, const struct stat *status) {
  struct link *const *found = tfind(&(struct link){.inode = status->st_ino}, tree, compare_links);
  return found == NULL || status->st_nlink < 2 || S_ISDIR(status->st_mode) ? NULL : *found;
}

static bool note_link(struct pass *pass, void **tree, const struct stat *status, const char *path) {
  if (status->st_nlink < 2 || S_ISDIR(status->st_mode)) return true;
  const size_t bytes = sizeof(struct link) + strlen(path) + 1;
  /* The tree and the allocator need about 48 more bytes. */
  pass->link_bytes += bytes + 48;
  struct link *link = pass->link_bytes > max_link_bytes ? NULL : malloc(bytes);
  if (link == NULL) return errno = EMLINK, false;
  link->inode = status->st_ino;
  strcpy(link->path, path);
  return tsearch(link, tree, compare_links) != NULL;
}

static bool link_again(struct pass *pass, const struct link *first, const struct item *target) {
  struct stat wanted;
  if (fstatat(pass->target_top, first->path, &wanted, AT_SYMLINK_NOFOLLOW) != 0) return false;
  if (target->file >= 0 && target->status.st_ino == wanted.st_ino) return true;
  return has_room(&pass->room, 0) && remove_entry(target->parent, target->name) &&
         linkat(pass->target_top, first->path, target->parent, target->name, 0) == 0;
}

/* Leaves the target as an open entry of the source's type, which no other file of this pass has used. */
static bool provide(struct pass *pass, const struct item *source, struct item *target) {
  const mode_t type = source->status.st_mode & S_IFMT;
  char wanted[4096] = "", present[4096] = "";
  if (S_ISLNK(type) && readlinkat(source->file, "", wanted, sizeof wanted - 1) < 0) return false;
  if (target->file >= 0 && (target->status.st_mode & S_IFMT) == type &&
      target->status.st_rdev == source->status.st_rdev && find_link(&pass->used, &target->status) == NULL &&
      (!S_ISLNK(type) || readlinkat(target->file, "", present, sizeof present - 1) >= 0) &&
      strcmp(wanted, present) == 0)
    return note_link(pass, &pass->used, &target->status, "");
  release(target->file);
  target->file = -1;
  if (!remove_entry(target->parent, target->name) || !has_room(&pass->room, 0)) return false;
  const int result = S_ISDIR(type)   ? mkdirat(target->parent, target->name, 0700)
                     : S_ISLNK(type) ? symlinkat(wanted, target->parent, target->name)
                                     : mknodat(target->parent, target->name, type | 0600, source->status.st_rdev);
  return result == 0 && open_entry(target);
}

static bool copy_regular(struct pass *pass, const struct item *source, const struct item *target) {
  const struct stat *status = &source->status;
  uint64_t stamp = hash_status(hash_bytes(pass->seed, pass->path, strlen(pass->path)), status);
  stamp = hash_bytes(stamp, &status->st_ctim, sizeof status->st_ctim);
  if (has_stamp(&pass->known, stamp) && target->status.st_size == status->st_size &&
      memcmp(&target->status.st_mtim, &status->st_mtim, sizeof status->st_mtim) == 0)
    return add_stamp(&pass->read, stamp), true;
  int from = open(path_of(source->file).text, O_RDONLY | O_NOATIME | O_CLOEXEC);
  int to = from < 0 ? -1 : open(path_of(target->file).text, O_RDWR | O_NOATIME | O_CLOEXEC);
  /* After this, each write changes the stamp. The earlier writes are in the data that is read next. */
  const bool is_settled = to >= 0 && !pass->is_last && pass->trusts_times &&
                          milliseconds_since(CLOCK_REALTIME, status->st_ctim) >= settled_milliseconds &&
                          arm_times(from);
  const bool is_done =
      to >= 0 && copy_content(from, to, status->st_size, &pass->room) && copy_attributes(from, to, status);
  if (is_settled) add_stamp(&pass->read, stamp);
  release(from);
  release(to);
  return is_done;
}

static bool copy_opened(struct pass *pass, const struct item *source, struct item *target) {
  if (source->file < 0) return remove_entry(target->parent, target->name);
  const struct link *first = find_link(&pass->copied, &source->status);
  if (first != NULL) return link_again(pass, first, target);
  if (!provide(pass, source, target) || !note_link(pass, &pass->copied, &source->status, pass->path))
    return false;
  if (S_ISREG(source->status.st_mode)) return copy_regular(pass, source, target);
  return (!S_ISDIR(source->status.st_mode) || copy_directory(pass, source->file, target->file)) &&
         copy_attributes(source->file, target->file, &source->status);
}

/* After a failure, `pass->path` names the entry. */
static bool copy_entry(struct pass *pass, int source_parent, int target_parent, const char *name) {
  if (has_client_left()) return errno = ECANCELED, false;
  const size_t length = strlen(pass->path);
  if (length + 1 + strlen(name) >= sizeof pass->path) return errno = ENAMETOOLONG, false;
  stpcpy(stpcpy(pass->path + length, "/"), name);
  struct item source = {.parent = source_parent, .file = -1, .name = name};
  struct item target = {.parent = target_parent, .file = -1, .name = name};
  const bool is_done = open_entry(&source) && open_entry(&target) && copy_opened(pass, &source, &target);
  release(source.file);
  release(target.file);
  if (is_done) pass->path[length] = '\0';
  return is_done;
}

static bool drop_if_gone(struct pass *pass, int source, int target, const char *name) {
  (void)pass;
  struct stat status;
  return fstatat(source, name, &status, AT_SYMLINK_NOFOLLOW) == 0 ||
         (errno == ENOENT && remove_entry(target, name));
}

static bool for_each_name(int listed, bool (*visit)(struct pass *, int, int, const char *), struct pass *pass,
                          int source, int target) {
  DIR *entries = fdopendir(open(path_of(listed).text, O_RDONLY | O_DIRECTORY | O_NOATIME | O_CLOEXEC));
  if (entries == NULL) return false;
  bool is_done = true;
  while (is_done) {
    errno = 0;
    const struct dirent *entry = readdir(entries);
    if (entry == NULL) break;
    if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
      is_done = visit(pass, source, target, entry->d_name);
  }
  const int error = errno;
  closedir(entries);
  errno = error;
  return is_done && error == 0;
}

/* Removes first, so that the room of deleted files is free for the new ones. */
static bool copy_directory(struct pass *pass, int source, int target) {
  return for_each_name(target, drop_if_gone, pass, source, target) &&
         for_each_name(source, copy_entry, pass, source, target);
}

static bool contains(const char *outer, const char *inner) {
  const size_t length = strlen(outer);
  return strncmp(outer, inner, length) == 0 && (inner[length] == '\0' || inner[length] == '/');
}

static int open_top(const char *path, struct place *place, struct problem *problem) {
  if (!find_place(path, place, problem)) return -1;
  int top = open_beneath(place->directory, place->path, O_RDONLY | O_DIRECTORY);
  if (top < 0) fail_at(place, problem);
  return top;
}

bool copy_tree(json_t *request, struct problem *problem) {
  const char *from = string_field(request, "source"), *to = string_field(request, "target");
  if (contains(from, to) || contains(to, from))
    return fail(problem, EINVAL, "copyTree: \"source\" and \"target\" must not contain each other");
  struct place place, index;
  struct pass pass = {.is_last = has_flag(request, "isLast"), .seed = seed_stamps(from, to), .path = "."};
  int source = open_top(from, &place, problem), indexes = -1;
  if (source < 0 || (pass.target_top = open_top(to, &place, problem)) < 0 ||
      (pass.room.disk = open_parent(&place, problem)) < 0 ||
      !find_place(string_field(request, "index"), &index, problem) ||
      (indexes = open_parent(&index, problem)) < 0)
    return false;
  /* A pass whose client has left may still be ending. */
  if (flock(pass.target_top, LOCK_EX) != 0) return fail_at(&place, problem);
  /* Nobody waits for an early pass, so it yields the CPU and the disk. */
  if (!pass.is_last) setpriority(PRIO_PROCESS, 0, 10);
  if (json_object_get(request, "spareBytes") != NULL) pass.room.spare_bytes = number_field(request, "spareBytes");
  pass.trusts_times = has_reliable_times(source);
  pass.known = take_stamps(indexes, index.name);
  pass.read = make_stamps();
  struct stat status;
  const bool is_done = fstat(source, &status) == 0 && copy_directory(&pass, source, pass.target_top) &&
                       copy_attributes(source, pass.target_top, &status) &&
                       (pass.is_last || syncfs(pass.target_top) == 0);
  if (is_done) save_stamps(&pass.read, indexes, index.name);
  else fail(problem, errno, "\"%.500s\" cannot be copied: %s", pass.path, strerror(errno));
  free(pass.known.values);
  free(pass.read.values);
  tdestroy(pass.copied, free);
  tdestroy(pass.used, free);
  measured_bytes = pass.room.written_bytes;
  measured_files = 0;
  return is_done;
}

bool sync_tree(json_t *request, struct problem *problem) {
  struct place place;
  int top = open_top(string_field(request, "path"), &place, problem);
  return top >= 0 && (syncfs(top) == 0 || fail_at(&place, problem));
}
