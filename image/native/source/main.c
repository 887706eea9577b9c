/* One program for several small jobs. The name it is invoked under decides which job it does. */
#include <stdio.h>
#include <string.h>

#include "cni/plugin.h"
#include "helper/server.h"

int main(int count, char **arguments) {
  const char *path = count > 0 ? arguments[0] : "";
  const char *slash = strrchr(path, '/');
  const char *name = slash == NULL ? path : slash + 1;
  if (strcmp(name, "trivet") == 0) return run_plugin(&pod_plugin);
  if (strcmp(name, "loopback") == 0) return run_plugin(&loopback_plugin);
  if (strcmp(name, "helper") == 0) return run_helper(count, arguments);
  fprintf(stderr,
          "This program has no job under the name \"%s\". Start it through a link named trivet or loopback"
          " (CNI plugins), or helper.\n",
          name);
  return 2;
}
