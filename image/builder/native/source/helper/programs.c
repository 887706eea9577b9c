/* Runs `ip`, `nft` and `wg` with text from the agent as standard input. They run with only CAP_NET_ADMIN. */
#include "programs.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "operations.h"

/*
 * The time limit, after which a program is killed. Rules for 10,000 services take 2 seconds on a fast
 * machine.
 */
enum { max_seconds = 120 };
/* Where `trivet install` puts programs that the distribution may lack. */
#define INSTALLED "/usr/local/lib/trivet/engine/bin/"

_Noreturn static void start(const struct program *program, int input, int output) {
  signal(SIGPIPE, SIG_DFL);
  if (!program->is_for_disks) alarm(max_seconds);
  dup2(input, STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  const bool has_entered =
      program->namespace == NULL || setns(open(program->namespace, O_RDONLY | O_CLOEXEC), CLONE_NEWNET) == 0;
  bool is_limited = has_entered && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
  for (int capability = 0; is_limited && prctl(PR_CAPBSET_READ, capability, 0, 0, 0) >= 0; capability += 1) {
    const bool is_kept = capability == CAP_NET_ADMIN || (program->is_for_disks && capability == CAP_SYS_ADMIN);
    if (!is_kept) is_limited = prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) == 0;
  }
  char *const environment[] = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", NULL};
  for (int index = 0; is_limited && index < 3 && program->paths[index] != NULL; index += 1)
    execve(program->paths[index], program->arguments, environment);
  dprintf(STDERR_FILENO, "%s cannot be started: %s", program->name, strerror(errno));
  _exit(127);
}

/* Describes a failure with the program's output, which is cut if it is long. */
static bool fail_with_output(const struct program *program, int output, int status, struct problem *problem) {
  char text[800];
  ssize_t length = pread(output, text, sizeof text - 1, 0);
  while (length > 0 && text[length - 1] == '\n') length -= 1;
  text[length > 0 ? length : 0] = '\0';
  if (WIFSIGNALED(status)) {
    return fail(problem, WTERMSIG(status) == SIGALRM ? ETIMEDOUT : EIO, "%s was ended by signal %d. %s",
                program->name, WTERMSIG(status), text);
  }
  return fail(problem, EIO, "%s failed with exit code %d: %s", program->name, WEXITSTATUS(status), text);
}

bool run_program(const struct program *program, const char *text, struct problem *problem) {
  /* With files in memory instead of pipes, neither side ever waits for the other. */
  int input = memfd_create("input", MFD_CLOEXEC), output = memfd_create("output", MFD_CLOEXEC);
  if (input < 0 || output < 0)
    return fail(problem, errno, "A file in memory cannot be created: %s", strerror(errno));
  for (size_t left = strlen(text); left > 0;) {
    ssize_t written = write(input, text, left);
    if (written < 0)
      return fail(problem, errno, "The input of %s cannot be stored in memory: %s", program->name,
                  strerror(errno));
    text += written;
    left -= (size_t)written;
  }
  lseek(input, 0, SEEK_SET);
  pid_t child = fork();
  if (child == 0) start(program, input, output);
  int status;
  if (child < 0 || waitpid(child, &status, 0) != child) {
    return fail(problem, errno, "%s cannot be started: %s", program->name, strerror(errno));
  }
  if (!WIFEXITED(status) || WEXITSTATUS(status) > program->max_code)
    return fail_with_output(program, output, status, problem);
  if (program->answers_with_output) {
    const int used = sprintf(answer_text, "%d\n", WEXITSTATUS(status));
    const ssize_t length = pread(output, answer_text + used, max_answer_text - (size_t)used - 1, 0);
    answer_text[used + (length > 0 ? length : 0)] = '\0';
  }
  return true;
}

/* Allows only lines that begin with one of `objects`, because other commands of `ip` can start programs. */
static bool check_ip_lines(const char *text, struct problem *problem) {
  static const char *const objects[] = {"address", "link", "neighbour", "nexthop", "route", "rule"};
  const size_t count = sizeof objects / sizeof objects[0];
  /* A backslash would join two lines. */
  if (strchr(text, '\\') != NULL) return fail(problem, EINVAL, "ip: \"input\" cannot contain a backslash");
  int line = 1;
  for (const char *next = text; *next != '\0'; line += 1) {
    next += strspn(next, " \t");
    const size_t length = strcspn(next, " \t\n");
    size_t index = 0;
    while (index < count && (strlen(objects[index]) != length || strncmp(next, objects[index], length) != 0))
      index += 1;
    if (length > 0 && *next != '#' && index == count) {
      return fail(problem, EINVAL,
                  "ip: line %d of \"input\" begins with \"%.*s\". Use address, link, neighbour, nexthop,"
                  " route or rule",
                  line, length > 40 ? 40 : (int)length, next);
    }
    next += strcspn(next, "\n");
    next += *next == '\n';
  }
  return true;
}

bool run_ip(json_t *request, struct problem *problem) {
  static char *const usual[] = {"ip", "-batch", "-", NULL}, *const ipv6[] = {"ip", "-6", "-batch", "-", NULL};
  const struct program ip = {"ip", {INSTALLED "ip", "/usr/bin/ip", "/usr/sbin/ip"},
                             has_flag(request, "isIPv6") ? ipv6 : usual};
  const char *text = string_field(request, "input");
  return check_ip_lines(text, problem) && run_program(&ip, text, problem);
}

/* Replaces the settings of the tunnel between nodes. Peers that are still listed keep their connections. */
bool run_wg(json_t *request, struct problem *problem) {
  const char *name = string_field(request, "interface");
  const bool is_legacy = strcmp(name, "wg0") == 0;
  if (!is_legacy && strcmp(name, "trivet0") != 0)
    return fail(problem, EINVAL, "wg: \"interface\" must be trivet0 or wg0");
  char *const arguments[] = {"wg", "syncconf", is_legacy ? "wg0" : "trivet0", "/dev/stdin", NULL};
  const struct program wg = {"wg", {INSTALLED "wg", "/usr/bin/wg", "/usr/sbin/wg"}, arguments};
  return run_program(&wg, string_field(request, "input"), problem);
}

/* Refuses `include`, because `nft` would read any file, and quote its lines in error messages. */
static bool check_nft_text(const char *text, struct problem *problem) {
  static const char word[] = "include";
  for (const char *next = text; *next != '\0'; next += 1) {
    /* Skip strings and comments. A string can be the name of an interface, and a comment can have a quote. */
    const char *end = *next == '"' ? strchr(next + 1, '"') : *next == '#' ? strchr(next, '\n') : NULL;
    if (end != NULL) next = end;
    else if (strncmp(next, word, sizeof word - 1) == 0)
      return fail(problem, EINVAL, "nft: \"input\" cannot include files. Send the rules themselves");
  }
  return true;
}

bool run_nft(json_t *request, struct problem *problem) {
  static char *const arguments[] = {"nft", "-f", "-", NULL};
  /* The host's own `nft` comes first: versions before 1.1.2 crash on the sets that later ones create. */
  const struct program nft = {"nft", {"/usr/sbin/nft", "/usr/bin/nft", INSTALLED "nft"}, arguments,
                              .answers_with_output = true, .namespace = string_field(request, "namespace")};
  if (nft.namespace != NULL && fnmatch("/var/run/netns/cni-*", nft.namespace, FNM_PATHNAME) != 0)
    return fail(problem, EINVAL, "nft: \"namespace\" must be that of a pod, /var/run/netns/cni-ID");
  const char *text = string_field(request, "input");
  return check_nft_text(text, problem) && run_program(&nft, text, problem);
}
