/*
 * Shows the files of replicated volumes as block devices. A write to them ends only when it is durable,
 * because DRBD waits for its peer's writes, but not for its peer's flushes.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <linux/magic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "operations.h"
#include "paths.h"

/* Other programs take the lowest free numbers. */
enum { first_loop = 1000, last_loop = 1999 };

static int open_loop(json_t *request, struct problem *problem) {
  const long long number = number_field(request, "loop");
  if (number < first_loop || number > last_loop) {
    fail(problem, EINVAL, "\"loop\" must be a number from %d to %d", first_loop, last_loop);
    return -1;
  }
  char path[32];
  snprintf(path, sizeof path, "/dev/loop%lld", number);
  int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
  const bool exists = control >= 0 && (ioctl(control, LOOP_CTL_ADD, number) >= 0 || errno == EEXIST);
  int device = exists ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (device < 0) fail(problem, errno, "%s cannot be opened: %s", path, strerror(errno));
  return device;
}

/* Reserves all blocks, so that a full disk cannot make a later write fail. */
static bool reserve(int file, const struct stat *before, long long bytes) {
  if (fallocate(file, 0, 0, bytes) == 0) return fsync(file) == 0;
  const int code = errno;
  /* A failed call keeps the blocks that it got. */
  if (ftruncate(file, before->st_size) == 0) errno = code;
  return false;
}

/* With direct I/O, a loop device ignores O_SYNC, but obeys the file's attribute "S". (chattr(1)) */
static bool make_synchronous(int file) {
  int before;
  if (ioctl(file, FS_IOC_GETFLAGS, &before) != 0) return false;
  int flags = before | FS_SYNC_FL;
  return flags == before || ioctl(file, FS_IOC_SETFLAGS, &flags) == 0;
}

/* A device without a cache gets no flushes. That only saves time, so a failure does not count. */
static void announce_cache(json_t *request, bool has_cache) {
  char path[64];
  snprintf(path, sizeof path, "/sys/block/loop%lld/queue/write_cache", number_field(request, "loop"));
  int setting = open(path, O_WRONLY | O_CLOEXEC);
  if (setting >= 0) dprintf(setting, "write %s", has_cache ? "back" : "through");
}

bool attach_file(json_t *request, struct problem *problem) {
  struct place place;
  if (!find_place(string_field(request, "path"), &place, problem)) return false;
  int device = open_loop(request, problem);
  if (device < 0) return false;
  struct stat status;
  int file = open_beneath(place.directory, place.path, O_RDWR | O_SYNC);
  if (file < 0 || fstat(file, &status) != 0) return fail_at(&place, problem);
  if (!S_ISREG(status.st_mode)) return fail(problem, EINVAL, "%.500s is not a file", place.shown);
  if (!reserve(file, &status, number_field(request, "sizeBytes"))) return fail_at(&place, problem);
  struct statfs system;
  const bool is_ext4 = fstatfs(file, &system) == 0 && system.f_type == EXT4_SUPER_MAGIC;
  const bool is_synchronous = make_synchronous(file);
  if (is_ext4 && !is_synchronous) return fail_at(&place, problem);
  struct loop_info64 info;
  if (ioctl(device, LOOP_GET_STATUS64, &info) == 0) {
    const bool is_same = info.lo_inode == status.st_ino && info.lo_device == status.st_dev;
    if (!is_same || info.lo_flags & LO_FLAGS_AUTOCLEAR)
      return fail(problem, EBUSY, "The loop device for %.500s is still in use", place.shown);
    return ioctl(device, LOOP_SET_CAPACITY) == 0 || fail_at(&place, problem);
  }
  /* Direct I/O avoids a second cache. This block size allows it on every disk. */
  const struct loop_config config = {
      .fd = (unsigned)file, .block_size = 4096, .info.lo_flags = is_synchronous ? LO_FLAGS_DIRECT_IO : 0};
  if (ioctl(device, LOOP_CONFIGURE, &config) != 0) return fail_at(&place, problem);
  /* Other file systems may still need a flush after they have zeroed a range. */
  announce_cache(request, !is_ext4);
  return true;
}

bool detach_file(json_t *request, struct problem *problem) {
  int device = open_loop(request, problem);
  if (device < 0) return false;
  /* The setting would outlast the file. */
  announce_cache(request, true);
  if (ioctl(device, LOOP_CLR_FD) != 0 && errno != ENXIO)
    return fail(problem, errno, "The loop device cannot be detached: %s", strerror(errno));
  /* The kernel lets go of the file when the device is closed. */
  close(device);
  return true;
}

/* CRC-32, as in zlib. */
static uint32_t checksum_of(const unsigned char *bytes, size_t length) {
  static uint32_t table[256];
  if (table[255] == 0) {
    for (uint32_t index = 0; index < 256; index += 1) {
      table[index] = index;
      for (int bit = 0; bit < 8; bit += 1) table[index] = table[index] >> 1 ^ (table[index] & 1 ? 0xedb88320 : 0);
    }
  }
  uint32_t sum = 0xffffffff;
  while (length-- > 0) sum = sum >> 8 ^ table[(sum ^ *bytes++) & 0xff];
  return ~sum;
}

/* Answers with eight characters for each block: its checksum, or dashes if the disk cannot read it. */
bool checksum_blocks(json_t *request, struct problem *problem) {
  enum { block_bytes = 4096, max_blocks = 1024, blocks_at_once = 64 };
  const long long first = number_field(request, "first"), count = number_field(request, "count");
  if (count > max_blocks) return fail(problem, EINVAL, "checksumBlocks: \"count\" must be at most %d", max_blocks);
  const int device = open_loop(request, problem);
  if (device < 0) return false;
  /* A cache would hide what the card has now. */
  if (fcntl(device, F_SETFL, O_DIRECT) != 0 || lseek(device, 0, SEEK_END) < (first + count) * block_bytes)
    return fail(problem, ENXIO, "The loop device does not have these blocks");
  static _Alignas(block_bytes) unsigned char blocks[blocks_at_once][block_bytes];
  for (long long done = 0; done < count; done += blocks_at_once) {
    const long long some = count - done < blocks_at_once ? count - done : blocks_at_once;
    const off_t start = (first + done) * block_bytes;
    const bool has_all = pread(device, blocks, (size_t)some * block_bytes, start) == some * block_bytes;
    for (long long index = 0; index < some; index += 1) {
      char *text = answer_text + 8 * (done + index);
      const ssize_t size = has_all ? block_bytes : pread(device, blocks[index], block_bytes, start + index * block_bytes);
      if (size == block_bytes) sprintf(text, "%08x", checksum_of(blocks[index], block_bytes));
      else if (size < 0 && errno == EIO) strcpy(text, "--------");
      else return fail(problem, ENXIO, "The loop device has lost its file");
    }
  }
  return true;
}
