/* One program for several small jobs. The name it is invoked under decides which job it does. */
#include <stdio.h>
#include <string.h>

#include "cni/plugin.h"
#include "drbd/disk-guard.h"
#include "drbd/handler.h"
#include "exits/save-exits.h"
#include "helper/server.h"

int main(int count, char **arguments) {
  const char *path = count > 0 ? arguments[0] : "";
  const char *slash = strrchr(path, '/');
  const char *name = slash == NULL ? path : slash + 1;
  if (strcmp(name, "trivet") == 0) return run_plugin(&pod_plugin);
  if (strcmp(name, "loopback") == 0) return run_plugin(&loopback_plugin);
  if (strcmp(name, "helper") == 0) return run_helper(count, arguments);
  if (strcmp(name, "drbd-handler") == 0 && count == 3) return handle_drbd_event(arguments[1], arguments[2]);
  if (count == 4 && strcmp(arguments[1], "save-exits") == 0) return save_exits(arguments[2], arguments[3]);
  if ((count == 3 || count == 4) && strcmp(arguments[1], "guard-disks") == 0)
    return guard_disks(arguments[2], count == 4 ? arguments[3] : "");
  fprintf(stderr,
          "This program has no job under the name \"%s\". Start it through a link named trivet or loopback"
          " (CNI plugins), or helper.\n",
          name);
  return 2;
}
