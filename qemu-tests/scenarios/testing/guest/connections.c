/*
 * Both ends of many short connections. Busybox's servers fork for each one, which is too slow in an emulator.
 *
 *   connections                  answers each connection with one byte
 *   connections ADDRESS COUNT    connects 200 times a second, and prints the number of answers
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { port = 8080, per_second = 200 };

static int serve(const struct sockaddr_in *address) {
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, (const struct sockaddr *)address, sizeof *address) || listen(listener, 16)) return 1;
  for (;;) {
    int client = accept(listener, NULL, NULL);
    send(client, "!", 1, MSG_NOSIGNAL);
    close(client);
  }
}

static int is_answered(const struct sockaddr_in *address) {
  char answer[2];
  int server = socket(AF_INET, SOCK_STREAM, 0);
  int result = connect(server, (const struct sockaddr *)address, sizeof *address) == 0 &&
               recv(server, answer, sizeof answer, MSG_WAITALL) == 1;
  close(server);
  return result;
}

int main(int count, char **words) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
  if (count == 1) return serve(&address);
  if (count != 3 || inet_pton(AF_INET, words[1], &address.sin_addr) != 1) return 2;
  while (!is_answered(&address)) sleep(1);
  time_t began = time(NULL);
  int answers = 0;
  for (int made = 0; made < atoi(words[2]); made++) {
    while (made / per_second > time(NULL) - began) usleep(50000);
    answers += is_answered(&address);
  }
  printf("%d answers in %ld seconds\n", answers, (long)(time(NULL) - began));
}
