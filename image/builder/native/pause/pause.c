/*
 * The first process of every pod. It does nothing but wait, which keeps the pod's namespaces alive even while
 * no container runs. It uses no C library, so it needs only a few kB of memory. SIGTERM and SIGINT end it.
 *
 * Its image is on every node, so `trivet run` uses it too:
 *   pause --copy FILE          copies itself into a volume
 *   pause --gate PROGRAM ARG…  starts the program when the client has attached, so that no output is lost
 */
#include <asm/ioctls.h>
#include <asm/termbits.h>
#include <asm/unistd.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/signal.h>

#if defined(__x86_64__)
static long system_call(long number, long a, long b, long c, long d) {
  register long fourth __asm__("r10") = d;
  long result;
  __asm__ volatile("syscall"
                   : "=a"(result)
                   : "0"(number), "D"(a), "S"(b), "d"(c), "r"(fourth)
                   : "rcx", "r11", "memory");
  return result;
}
__asm__(".text\n.globl _start\n_start: mov %rsp, %rdi\ncall begin");
#elif defined(__aarch64__)
static long system_call(long number, long a, long b, long c, long d) {
  register long result __asm__("x0") = a;
  register long second __asm__("x1") = b;
  register long third __asm__("x2") = c;
  register long fourth __asm__("x3") = d;
  register long name __asm__("x8") = number;
  __asm__ volatile("svc 0" : "+r"(result) : "r"(second), "r"(third), "r"(fourth), "r"(name) : "memory");
  return result;
}
__asm__(".text\n.globl _start\n_start: mov x0, sp\nbl begin");
#endif

/* The signals that end this program, as a kernel signal set: bit N - 1 stands for signal N. */
static const unsigned long endings = 1UL << (SIGTERM - 1) | 1UL << (SIGINT - 1);

static long wait_for_end(void) {
  /* The first process of a PID namespace gets only signals that it handles or blocks. */
  system_call(__NR_rt_sigprocmask, SIG_BLOCK, (long)&endings, 0, sizeof endings);
  /* While SIGCHLD is ignored, the kernel itself reaps children that have exited. */
  static const struct {
    void *handler;
    unsigned long flags, restorer, mask;
  } ignore = {.handler = (void *)1 /* SIG_IGN */};
  system_call(__NR_rt_sigaction, SIGCHLD, (long)&ignore, 0, sizeof endings);
  while (system_call(__NR_rt_sigtimedwait, (long)&endings, 0, 0, sizeof endings) < 0) {
  }
  return 0;
}

static long copy_self(const char *file) {
  long from = system_call(__NR_openat, AT_FDCWD, (long)"/proc/self/exe", O_RDONLY, 0);
  long to = system_call(__NR_openat, AT_FDCWD, (long)file, O_WRONLY | O_CREAT | O_TRUNC, 0755);
  return system_call(__NR_sendfile, to, from, 0, 1 << 20) <= 0;
}

static long say(const char *text) {
  long length = 0;
  while (text[length]) length++;
  return system_call(__NR_write, 2, (long)text, length, 0);
}

/* Returns the rest of the text after the prefix, or null. */
static const char *after(const char *prefix, const char *text) {
  while (*prefix && *prefix == *text) prefix++, text++;
  return *prefix ? 0 : text;
}

/* Like execvp. Returns only if no folder of PATH has the program. */
static void execute(char **words, char **variables) {
  const char *folders = "";
  for (char **one = variables; *one; one++) folders = after("PATH=", *one) ?: folders;
  for (const char *at = words[0]; *at; at++)
    if (*at == '/') folders = "";
  do {
    char file[4096];
    unsigned length = 0;
    while (*folders && *folders != ':' && length < sizeof file / 2) file[length++] = *folders++;
    if (length) file[length++] = '/';
    for (const char *at = words[0]; *at && length < sizeof file - 1; at++) file[length++] = *at;
    file[length] = 0;
    system_call(__NR_execve, (long)file, (long)words, (long)variables, 0);
  } while (*folders++);
}

/* The client sends Ctrl+D, which a terminal neither echoes nor passes on. The exit codes are Docker's. */
static long gate(char **words, char **variables) {
  struct pollfd input = {.fd = 0, .events = POLLIN};
  long limit[2] = {300, 0};
  struct termios terminal;
  char sign;
  if (system_call(__NR_ppoll, (long)&input, 1, (long)limit, 0) != 1) return 125;
  long is_terminal = system_call(__NR_ioctl, 0, TCGETS, (long)&terminal, 0) == 0;
  if (system_call(__NR_read, 0, (long)&sign, 1, 0) != !is_terminal) return 125;
  execute(words, variables);
  say(words[0]);
  say(": the container has no such program, or cannot run it\n");
  return 127;
}

/* The kernel's stack has the number of words, the words, a null pointer, and the variables. */
__attribute__((used)) _Noreturn void begin(long *stack) {
  char **words = (char **)(stack + 1);
  long code = stack[0] < 3                 ? wait_for_end()
              : after("--copy", words[1]) ? copy_self(words[2])
                                          : gate(words + 2, words + stack[0] + 1);
  for (;;) system_call(__NR_exit_group, code, 0, 0, 0);
}
