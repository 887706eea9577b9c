#include "handler.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { no_answer = -1, refused = 1, retry_microseconds = 250000 };

static int ask_agent(const char *event, const char *subject) {
  static const struct sockaddr_un address = {AF_UNIX, "/run/trivet/storage/handler.sock"};
  char digit;
  int agent = socket(AF_UNIX, SOCK_STREAM, 0);
  const bool is_answered = connect(agent, (const struct sockaddr *)&address, sizeof address) == 0 &&
                           dprintf(agent, "%s %s\n", event, subject) > 0 && read(agent, &digit, 1) == 1;
  close(agent);
  return is_answered ? digit - '0' : no_answer;
}

int handle_drbd_event(const char *event, const char *subject) {
  const bool is_fence = strcmp(event, "fence-peer") == 0;
  if (!is_fence && strcmp(event, "before-resync-source") != 0) return 0;
  signal(SIGPIPE, SIG_IGN);
  int code;
  /* The kernel asks only once whether it may write alone, so this question waits for a restarting agent. */
  while ((code = ask_agent(event, subject)) == no_answer && is_fence) usleep(retry_microseconds);
  return code == no_answer ? refused : code;
}
