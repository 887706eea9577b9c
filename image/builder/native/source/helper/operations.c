#include "operations.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum field_type { END, PATH, TEXT, SIZE, ID, MODE, PORT, FLAG, OBJECT };

struct field {
  const char *name;
  enum field_type type;
  bool is_optional;
};

struct operation {
  const char *name;
  bool (*run)(json_t *request, struct problem *problem);
  struct field fields[6];
};

static const struct operation operations[] = {
    {"mountTmpfs", mount_tmpfs, {{"path", PATH}, {"sizeBytes", SIZE}, {"mode", MODE}}},
    {"mountHugePages", mount_huge_pages, {{"path", PATH}, {"pageBytes", SIZE}, {"mode", MODE}}},
    {"mountLayers", mount_layers, {{"path", PATH}, {"layers", TEXT}}},
    {"bindHostPath", bind_host_path, {{"source", PATH}, {"target", PATH}, {"options", TEXT}}},
    {"bindSubPath", bind_sub_path, {{"volume", PATH}, {"subPath", TEXT}, {"target", PATH}}},
    {"mountNfs", mount_nfs, {{"source", TEXT}, {"target", PATH}, {"options", TEXT}}},
    {"limitSize", limit_size, {{"path", PATH}, {"sizeBytes", SIZE, true}}},
    {"unmount", unmount, {{"path", PATH}}},
    {"makeDirectory", make_directory, {{"path", PATH}, {"mode", MODE}}},
    {"remove", remove_tree, {{"path", PATH}, {"unmount", FLAG, true}}},
    {"erase", erase_tree, {{"path", PATH}, {"keepsTop", FLAG, true}}},
    {"move", move_tree, {{"source", PATH}, {"target", PATH}}},
    {"measure", measure, {{"path", PATH}}},
    {"copyTree",
     copy_tree,
     {{"source", PATH}, {"target", PATH}, {"index", PATH}, {"spareBytes", SIZE, true}, {"isLast", FLAG, true}}},
    {"syncTree", sync_tree, {{"path", PATH}}},
    {"fingerprint", fingerprint, {{"path", PATH}, {"seconds", ID}}},
    {"keepLayer", keep_layer, {{"path", PATH}, {"snapshot", PATH}}},
    {"listWritten", list_written, {{"path", PATH}, {"seconds", ID}}},
    {"checkHostPath", check_host_path, {{"path", PATH}, {"type", TEXT}}},
    {"setOwner", set_owner, {{"path", PATH}, {"user", ID, true}, {"group", ID, true}, {"mode", MODE, true}}},
    {"shareWithGroup",
     share_with_group,
     {{"path", PATH}, {"group", ID}, {"readOnly", FLAG, true}, {"onRootMismatch", FLAG, true}}},
    {"makeCgroup", make_cgroup, {{"path", PATH}, {"settings", OBJECT, true}}},
    {"removeCgroup", remove_cgroup, {{"path", PATH}}},
    {"freezeCgroups", freeze_cgroups, {{"input", TEXT}, {"seconds", ID}}},
    {"ip", run_ip, {{"input", TEXT}, {"isIPv6", FLAG, true}}},
    {"nft", run_nft, {{"input", TEXT}, {"namespace", PATH, true}}},
    {"listTables", list_tables},
    {"probePath", probe_path, {{"input", TEXT}, {"port", PORT}}},
    {"wg", run_wg, {{"interface", TEXT}, {"input", TEXT}}},
    {"allowRelay", allow_relay, {{"isIPv6", FLAG, true}}},
    {"attachFile", attach_file, {{"path", PATH}, {"sizeBytes", SIZE}, {"loop", ID}}},
    {"detachFile", detach_file, {{"loop", ID}}},
    {"drbd", run_drbd, {{"input", TEXT}}},
    {"mountReplica",
     mount_replica,
     {{"path", PATH}, {"minor", ID}, {"ifDataMissing", TEXT}, {"formatIfBlank", FLAG, true}}},
    {"checkReplica", check_replica, {{"minor", ID}, {"repair", FLAG, true}}},
    {"checkRoot", check_root, {{"path", PATH}}},
    {"checksumBlocks", checksum_blocks, {{"loop", ID}, {"first", ID}, {"count", ID}}},
    {"growFileSystem", grow_file_system, {{"path", PATH}, {"sizeBytes", SIZE}}},
    {"forgetAddress", forget_address, {{"address", TEXT}}},
    {"forgetStaleConnections", forget_stale_connections, {{"input", TEXT}}},
    {"describeImages", describe_images, {{"path", PATH}, {"slot", OBJECT, true}}},
    {"archiveImage", archive_image, {{"path", PATH}, {"slot", OBJECT, true}}},
    {"relay", relay, {{"path", PATH}, {"lingerSeconds", ID}}},
    {"floatAddresses",
     float_addresses,
     {{"group", TEXT}, {"lifetimeSeconds", ID}, {"permitSeconds", ID}, {"input", TEXT}}},
};

/* The end of the message "… must be", for a field of each type. */
static const char *const expected[] = {
    [PATH] = "an absolute path",
    [TEXT] = "a text",
    [SIZE] = "a number of bytes, at least 1",
    [ID] = "a number from 0 to 4294967294",
    [MODE] = "a number from 0 to 4095 (octal 7777)",
    [PORT] = "a number from 1 to 65535",
    [FLAG] = "true or false",
    [OBJECT] = "an object",
};

static bool is_valid(json_t *request, const struct field *field) {
  const char *text = string_field(request, field->name);
  const long long number = number_field(request, field->name);
  const json_t *value = json_object_get(request, field->name);
  switch (field->type) {
    case PATH:
      return text != NULL && text[0] == '/';
    case TEXT:
      return text != NULL;
    case SIZE:
      return number > 0;
    case ID:
      /* Refuse 0xffffffff, because the kernel reads it as "leave unchanged". */
      return number >= 0 && number < 0xffffffff;
    case MODE:
      return number >= 0 && number <= 07777;
    case PORT:
      return number >= 1 && number <= 65535;
    case FLAG:
      return json_is_boolean(value);
    case OBJECT:
      return json_is_object(value);
    case END:
      break;
  }
  return false;
}

static bool has_field(const struct operation *operation, const char *name) {
  if (strcmp(name, "operation") == 0) return true;
  for (const struct field *field = operation->fields; field->type != END; field += 1) {
    if (strcmp(name, field->name) == 0) return true;
  }
  return false;
}

static bool check_fields(const struct operation *operation, json_t *request, struct problem *problem) {
  const char *name;
  json_t *value;
  json_object_foreach(request, name, value) {
    if (!has_field(operation, name)) {
      return fail(problem, EINVAL, "%s has no field \"%s\". Remove it", operation->name, name);
    }
  }
  for (const struct field *field = operation->fields; field->type != END; field += 1) {
    if (field->is_optional && json_object_get(request, field->name) == NULL) continue;
    if (!is_valid(request, field)) {
      return fail(problem, EINVAL, "%s: \"%s\" must be %s", operation->name, field->name,
                  expected[field->type]);
    }
  }
  return true;
}

/* Only a fatal signal ends the wait for an NFS server. The client then sees that its connection is closed. */
static bool run_in_time(const struct operation *operation, json_t *request, struct problem *problem) {
  enum { max_server_seconds = 30 };
  /* Leave the alarm of other operations alone: freezeCgroups sets one that outlasts the request. */
  if (operation->run != mount_nfs && operation->run != bind_sub_path && operation->run != bind_host_path)
    return operation->run(request, problem);
  alarm(max_server_seconds);
  const bool is_done = operation->run(request, problem);
  alarm(0);
  return is_done;
}

FILE *client_output;
long long measured_bytes;
long long measured_files;
char answer_text[max_answer_text];

bool run_operation(json_t *request, struct problem *problem) {
  measured_bytes = -1;
  answer_text[0] = '\0';
  const char *name = string_field(request, "operation");
  if (name == NULL)
    return fail(problem, EINVAL, "The request must be an object with the name of an \"operation\"");
  for (size_t index = 0; index < sizeof operations / sizeof operations[0]; index += 1) {
    const struct operation *operation = &operations[index];
    if (strcmp(name, operation->name) != 0) continue;
    return check_fields(operation, request, problem) && run_in_time(operation, request, problem);
  }
  return fail(problem, EINVAL, "There is no operation \"%s\". Perhaps this helper is older than the agent",
              name);
}

bool has_flag(json_t *request, const char *name) {
  return json_is_true(json_object_get(request, name));
}
