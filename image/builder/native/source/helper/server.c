#include "server.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "floating.h"
#include "freezer.h"
#include "operations.h"
#include "paths.h"

/*
 * Each connection has its own process, so a long request delays no other connection. If this many connections
 * are open, further clients wait.
 */
enum { max_connections = 32 };
/* Rules for 10,000 services are about 4 MiB. */
enum { max_request_bytes = 32 << 20 };

static const char usage[] =
    "usage: helper --directory DIRECTORY [--kubelet DIRECTORY] [--cgroups DIRECTORY] [--listen PATH]\n"
    "  --directory  all paths in requests must be below this directory\n"
    "  --kubelet    or below this one, where other programs expect the volumes of pods\n"
    "  --cgroups    where cgroup v2 is mounted; default: /sys/fs/cgroup\n"
    "  --listen     creates a socket there. By default, systemd passes the socket\n";

static int complain(const char *what) {
  fprintf(stderr, "helper: %s: %s\n", what, strerror(errno));
  return -1;
}

static int listen_at(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path) {
    errno = ENAMETOOLONG;
    return complain(path);
  }
  strcpy(address.sun_path, path);
  int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  umask(0177);
  bool is_ready = listener >= 0 && bind(listener, (struct sockaddr *)&address, sizeof address) == 0 &&
                  listen(listener, SOMAXCONN) == 0;
  return is_ready ? listener : complain(path);
}

/* The socket that systemd passes as descriptor 3 (sd_listen_fds(3)). */
static int inherited_socket(void) {
  const char *process = getenv("LISTEN_PID"), *count = getenv("LISTEN_FDS");
  if (process == NULL || count == NULL || atoi(process) != getpid() || strcmp(count, "1") != 0) {
    fprintf(stderr, "helper: systemd passed no socket. Start trivet-helper.socket, or use --listen PATH\n");
    return -1;
  }
  fcntl(3, F_SETFD, FD_CLOEXEC);
  return 3;
}

static void answer(FILE *output, const struct problem *problem) {
  if (problem == NULL && measured_bytes >= 0) {
    fprintf(output, "{\"ok\":true,\"bytes\":%lld,\"files\":%lld}\n", measured_bytes, measured_files);
  } else if (problem == NULL) {
    fputs("{\"ok\":true", output);
    if (answer_text[0] != '\0') {
      fputs(",\"text\":", output);
      write_json_string(output, answer_text);
    }
    report_floating(output);
    fputs("}\n", output);
  } else {
    const char *name = strerrorname_np(problem->code);
    fprintf(output, "{\"ok\":false,\"error\":\"%s\",\"message\":", name == NULL ? "EIO" : name);
    write_json_string(output, problem->message);
    fputs("}\n", output);
  }
  fflush(output);
}

static void answer_line(FILE *output, char *line, size_t length) {
  struct problem problem;
  const char *reason = "contains a NUL character";
  json_t *request = strlen(line) == length ? parse_json(line, &reason) : NULL;
  bool is_done =
      request == NULL ? fail(&problem, EINVAL, "The request %s", reason) : run_operation(request, &problem);
  answer(output, is_done ? NULL : &problem);
}

static void refuse_long_request(int connection, FILE *output) {
  struct problem problem;
  fail(&problem, EMSGSIZE, "The request is larger than %d MiB. Split it", max_request_bytes >> 20);
  answer(output, &problem);
  /* If the connection were closed with unread data, the client would lose the answer. */
  char rest[4096];
  while (read(connection, rest, sizeof rest) > 0) {
  }
}

/* Answers each line until the client closes the connection. */
static void serve(int connection) {
  FILE *output = fdopen(connection, "w");
  client_output = output;
  char *text = NULL;
  size_t room = 0, used = 0;
  for (;;) {
    if (used == room) {
      room = room == 0 ? 4096 : room * 2;
      text = room > max_request_bytes ? NULL : realloc(text, room);
      if (text == NULL) return refuse_long_request(connection, output);
    }
    float_until_input(connection);
    ssize_t size = read(connection, text + used, room - used);
    if (size <= 0) return;
    char *end = memchr(text + used, '\n', (size_t)size);
    used += (size_t)size;
    while (end != NULL) {
      *end = '\0';
      answer_line(output, text, (size_t)(end - text));
      /* Close the descriptors that the operation left open. They have higher numbers than the connection. */
      const int last_kept = floating_descriptor() > connection ? floating_descriptor() : connection;
      close_range((unsigned)last_kept + 1, ~0u, 0);
      used -= (size_t)(end + 1 - text);
      memmove(text, end + 1, used);
      end = memchr(text, '\n', used);
    }
  }
}

static void wake(int signal) {
  (void)signal;
}

/*
 * Accepts connections until an error. When a child ends, SIGCHLD interrupts accept4(), so the loop reaps the child
 * soon.
 */
static int accept_all(int listener) {
  int connections = 0;
  for (;;) {
    while (connections > 0 && waitpid(-1, NULL, connections < max_connections ? WNOHANG : 0) > 0)
      connections -= 1;
    int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    if (connection < 0 && (errno == EINTR || errno == ECONNABORTED)) continue;
    if (connection < 0) return complain("accept");
    pid_t child = fork();
    if (child == 0) {
      signal(SIGCHLD, SIG_DFL);
      serve(connection);
      thaw_cgroups();
      shutdown(connection, SHUT_RDWR);
      finish_floating();
      _exit(0);
    }
    /* If fork failed, the client sees that the connection is closed. */
    if (child > 0) connections += 1;
    else complain("fork");
    close(connection);
  }
}

static void prepare_process(void) {
  /* Files get exactly the modes in the requests. */
  umask(0);
  signal(SIGPIPE, SIG_IGN);
  const struct sigaction ended = {.sa_handler = wake};
  sigaction(SIGCHLD, &ended, NULL);
  /* Walking a directory tree needs one descriptor for each level. */
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

int run_helper(int count, char **arguments) {
  static const struct option options[] = {
      {"directory", required_argument, NULL, 'd'},
      {"kubelet", required_argument, NULL, 'k'},
      {"cgroups", required_argument, NULL, 'c'},
      {"listen", required_argument, NULL, 'l'},
      {0},
  };
  const char *directory = NULL, *kubelet = NULL, *cgroups = "/sys/fs/cgroup", *path = NULL;
  int option;
  while ((option = getopt_long(count, arguments, "", options, NULL)) != -1) {
    if (option == 'd') directory = optarg;
    else if (option == 'k') kubelet = optarg;
    else if (option == 'c') cgroups = optarg;
    else if (option == 'l') path = optarg;
    else break;
  }
  if (option != -1 || optind != count || directory == NULL || directory[0] != '/' || cgroups[0] != '/' ||
      (kubelet != NULL && kubelet[0] != '/')) {
    fputs(usage, stderr);
    return 2;
  }
  int listener = path != NULL ? listen_at(path) : inherited_socket();
  if (listener < 0) return 1;
  set_directories(directory, kubelet, cgroups);
  prepare_process();
  if (prepare_floating()) accept_all(listener);
  else complain("mmap");
  return 1;
}
