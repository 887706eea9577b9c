/*
 * The first process of every pod. It does nothing but wait, which keeps the pod's namespaces alive even while
 * no container runs. It uses no C library, so it needs only a few kB of memory. SIGTERM and SIGINT end it.
 */
#include <asm/unistd.h>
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
#endif

/* The signals that end this program, as a kernel signal set: bit N - 1 stands for signal N. */
static const unsigned long endings = 1UL << (SIGTERM - 1) | 1UL << (SIGINT - 1);

_Noreturn void _start(void) {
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
  for (;;) system_call(__NR_exit_group, 0, 0, 0, 0);
}
