#include "slot.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

struct command {
  struct dm_ioctl head;
  struct dm_target_spec target;
  char table[512];
};

/* The kernel removes the previous reader's device in the background. Wait this long for it. */
enum { max_busy_tenths = 100 };

static bool send_command(int control, unsigned long number, unsigned flags, struct command *command) {
  command->head = (struct dm_ioctl){
      .version = {4, 0, 0},
      .data_size = sizeof *command,
      .data_start = sizeof command->head,
      .target_count = number == DM_TABLE_LOAD,
      .flags = flags,
      .name = "trivet-other-slot",
  };
  return ioctl(control, number, command) == 0;
}

static const char *hexadecimal(json_t *slot, const char *name) {
  const char *text = string_field(slot, name);
  const size_t length = text == NULL ? 0 : strspn(text, "0123456789abcdef");
  return length > 0 && length <= 128 && text[length] == '\0' ? text : NULL;
}

static dev_t block_device(json_t *slot, const char *name) {
  const char *path = string_field(slot, name);
  struct stat status;
  return path != NULL && stat(path, &status) == 0 && S_ISBLK(status.st_mode) ? status.st_rdev : 0;
}

/* The table is that of the initrd, without panic_on_corruption. */
static bool make_table(json_t *slot, struct command *command) {
  const char *root_hash = hexadecimal(slot, "rootHash"), *salt = hexadecimal(slot, "salt");
  const dev_t data = block_device(slot, "data"), hashes = block_device(slot, "hashes");
  const long long blocks = number_field(slot, "blocks");
  if (!root_hash || !salt || !data || !hashes || blocks < 1) return false;
  command->target = (struct dm_target_spec){.length = (__u64)blocks * 8, .target_type = "verity"};
  snprintf(command->table, sizeof command->table, "1 %u:%u %u:%u 4096 4096 %lld 1 sha256 %s %s", major(data),
           minor(data), major(hashes), minor(hashes), blocks, root_hash, salt);
  return true;
}

static bool create_device(int control, struct command *command) {
  for (int tenths = 0; !send_command(control, DM_DEV_CREATE, 0, command); tenths += 1) {
    if (errno != EBUSY || tenths == max_busy_tenths) return false;
    /* A helper that was killed in open_slot() has left its device. */
    send_command(control, DM_DEV_REMOVE, 0, command);
    usleep(100000);
  }
  return true;
}

static int mount_detached(dev_t device) {
  char path[32];
  snprintf(path, sizeof path, "/dev/dm-%u", minor(device));
  const int context = fsopen("erofs", FSOPEN_CLOEXEC);
  if (context < 0 || fsconfig(context, FSCONFIG_SET_STRING, "source", path, 0) != 0 ||
      fsconfig(context, FSCONFIG_SET_FLAG, "ro", NULL, 0) != 0 ||
      fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) != 0)
    return -1;
  return fsmount(context, FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
}

int open_slot(json_t *slot, struct problem *problem) {
  struct command load = {0}, other = {0};
  if (!make_table(slot, &load)) {
    fail(problem, EINVAL, "\"slot\" needs the block devices data and hashes, blocks, rootHash and salt");
    return -1;
  }
  const int control = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
  /* Readers take turns, because they share the name of the device. */
  const bool is_created = control >= 0 && flock(control, LOCK_EX) == 0 && create_device(control, &other);
  /* Loading fails with EBUSY while an update holds the partition. Without flags, DM_DEV_SUSPEND resumes. */
  const bool is_active = is_created && send_command(control, DM_TABLE_LOAD, DM_READONLY_FLAG, &load) &&
                         send_command(control, DM_DEV_SUSPEND, 0, &other);
  const int top = is_active ? mount_detached((dev_t)other.head.dev) : -1;
  if (top < 0) fail(problem, errno, "The other slot cannot be opened: %s", strerror(errno));
  if (is_created) send_command(control, DM_DEV_REMOVE, DM_DEFERRED_REMOVE, &other);
  return top;
}
