/* Shims speak ttrpc. runtime/kubernetes/node/pods/shim-wait.ts has the messages, and reads the saved answers. */
#include "save-exits.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { ID_BYTES = 64, HEADER_BYTES = 10, MAX_TASKS = 4096, WAIT_SECONDS = 120 };

/* Returns the version of the shim's protocol, or 0. containerd 2 writes the first file, 1 the second. */
static int find_shim(int bundles, const char *id, struct sockaddr_un *address) {
  static const char *const names[] = {"bootstrap.json", "address"};
  for (size_t index = 0; index < sizeof names / sizeof *names; index += 1) {
    char path[PATH_MAX], text[512] = "";
    snprintf(path, sizeof path, "%s/%s", id, names[index]);
    const int file = openat(bundles, path, O_RDONLY);
    if (file < 0) continue;
    const char *start = read(file, text, sizeof text - 1) > 0 ? strstr(text, "unix://") : NULL;
    close(file);
    if (start == NULL) continue;
    start += strlen("unix://");
    snprintf(address->sun_path, sizeof address->sun_path, "%.*s", (int)strcspn(start, "\"\n"), start);
    return strstr(text, "\"version\":3") == NULL ? 2 : 3;
  }
  return 0;
}

/* Returns the connection, or -1. Never blocks, so that a hung shim cannot delay containerd. */
static int ask_shim(int bundles, const char *id) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  const int version = strlen(id) == ID_BYTES ? find_shim(bundles, id, &address) : 0;
  if (version == 0) return -1;
  /* The header has the length, the stream 1 and the type "request". Each field has a tag and a length. */
  char request[128] = {[7] = 1, [8] = 1};
  request[3] = snprintf(request + HEADER_BYTES, sizeof request - HEADER_BYTES,
                        "\x0a\x17" "containerd.task.v%d.Task"
                        "\x12\x04" "Wait"
                        "\x1a\x42\x0a\x40" "%.64s",
                        version, id);
  const int shim = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (connect(shim, (struct sockaddr *)&address, sizeof address) == 0 &&
      send(shim, request, HEADER_BYTES + request[3], MSG_NOSIGNAL) > 0)
    return shim;
  close(shim);
  return -1;
}

/* A shim sends its short answer in one piece. The first answer stays, because a later one may be an error. */
static void save_answer(int shim, const char *id) {
  char answer[512];
  const ssize_t length = read(shim, answer, sizeof answer);
  const int file = length > 0 ? open(id, O_WRONLY | O_CREAT | O_EXCL, 0600) : -1;
  if (file < 0) return;
  if (write(file, answer, length) != length) unlink(id);
  close(file);
}

int save_exits(const char *bundles, const char *answers) {
  static struct pollfd shims[MAX_TASKS];
  static char ids[MAX_TASKS][ID_BYTES + 1];
  DIR *directory = opendir(bundles);
  if (directory == NULL || chdir(answers) != 0) {
    perror(directory == NULL ? bundles : answers);
    return 1;
  }
  int count = 0;
  for (struct dirent *entry; count < MAX_TASKS && (entry = readdir(directory)) != NULL;) {
    shims[count] = (struct pollfd){.fd = ask_shim(dirfd(directory), entry->d_name), .events = POLLIN};
    if (shims[count].fd >= 0) memcpy(ids[count++], entry->d_name, ID_BYTES);
  }
  if (fork() != 0) return 0;
  close(STDOUT_FILENO);
  close(STDERR_FILENO);
  alarm(WAIT_SECONDS);
  for (int left = count; left > 0 && poll(shims, count, -1) > 0;) {
    for (int index = 0; index < count; index += 1) {
      if (shims[index].revents == 0) continue;
      save_answer(shims[index].fd, ids[index]);
      close(shims[index].fd);
      shims[index].fd = -1;
      left -= 1;
    }
  }
  return 0;
}
