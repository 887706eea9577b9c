/* Reads the container images of a system. The agent can read neither a slot nor the files of other users. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "archive.h"
#include "operations.h"
#include "paths.h"
#include "slot.h"

/* If the client reads nothing for this long, the operation fails, so that it cannot hold up an update. */
static const struct timeval max_silence = {.tv_sec = 120};

static bool write_descriptions(FILE *output, int directory) {
  DIR *listing = fdopendir(directory);
  if (listing == NULL) return false;
  bool is_written = true;
  while (is_written) {
    errno = 0;
    const struct dirent *entry = readdir(listing);
    if (entry == NULL) break;
    if (entry->d_name[0] == '.') continue;
    const int image = open_beneath(directory, entry->d_name, O_PATH | O_DIRECTORY);
    is_written = image >= 0 && fprintf(output, "%s%c", entry->d_name, 0) > 0 &&
                 write_content(output, image, "image.json") >= 0 && fputc(0, output) == 0 &&
                 write_content(output, image, "config.json") >= 0 && fputc(0, output) == 0;
    if (image >= 0) close(image);
  }
  is_written = is_written && errno == 0;
  closedir(listing);
  return is_written;
}

static bool write_files(FILE *output, int image) {
  if (faccessat(image, "image.json", F_OK, 0) != 0) return false;
  const int files = open_beneath(image, "rootfs", O_RDONLY | O_DIRECTORY);
  return files >= 0 && write_archive(output, files);
}

static bool send_data(json_t *request, bool (*write_data)(FILE *, int), struct problem *problem) {
  const char *path = string_field(request, "path");
  json_t *slot = json_object_get(request, "slot");
  const int top = slot == NULL ? AT_FDCWD : open_slot(slot, problem);
  if (top == -1) return false;
  const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
  setsockopt(fileno(client_output), SOL_SOCKET, SO_SNDTIMEO, &max_silence, sizeof max_silence);
  const int directory = slot == NULL ? open(path, flags) : open_beneath(top, path + 1, flags);
  const bool is_sent = directory >= 0 && write_data(client_output, directory);
  /* Bytes were lost, so no answer may follow. */
  if (ferror(client_output)) _exit(1);
  if (!is_sent) fail(problem, errno, "%s cannot be read: %s", path, strerror(errno));
  fputc('\n', client_output);
  return is_sent;
}

bool describe_images(json_t *request, struct problem *problem) {
  return send_data(request, write_descriptions, problem);
}

bool archive_image(json_t *request, struct problem *problem) {
  return send_data(request, write_files, problem);
}
