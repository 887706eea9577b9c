/* The helper's operations. Each has fixed fields, which are checked before it runs. */
#pragma once
#include "../json.h"
#include "../problem.h"

/* Checks the request and performs its operation. The code of a problem is an errno. */
bool run_operation(const struct json *request, struct problem *problem);

/* Whether an optional flag of a checked request is true. */
bool has_flag(const struct json *request, const char *name);

/* The connection, for operations that send data before their answer. */
extern FILE *client_output;

/* The result of `measure` in bytes. -1 after other operations. */
extern long long measured_bytes;
/* The files and directories that `measure` has seen. */
extern long long measured_files;
/* The result of operations that answer with a text. Empty after other operations. */
enum { max_answer_text = 32768 };
extern char answer_text[max_answer_text];

/*
 * Each function performs one operation. The request has all required fields, and their values were checked.
 * The functions may leave descriptors open; the caller closes them.
 */
bool mount_tmpfs(const struct json *request, struct problem *problem);
bool bind_mount(const struct json *request, struct problem *problem);
bool mount_layers(const struct json *request, struct problem *problem);
bool mount_huge_pages(const struct json *request, struct problem *problem);
bool bind_host_path(const struct json *request, struct problem *problem);
bool bind_sub_path(const struct json *request, struct problem *problem);
bool mount_nfs(const struct json *request, struct problem *problem);
bool limit_size(const struct json *request, struct problem *problem);
bool unmount(const struct json *request, struct problem *problem);
bool make_directory(const struct json *request, struct problem *problem);
bool erase_tree(const struct json *request, struct problem *problem);
bool move_tree(const struct json *request, struct problem *problem);
bool remove_tree(const struct json *request, struct problem *problem);
bool measure(const struct json *request, struct problem *problem);
bool check_host_path(const struct json *request, struct problem *problem);
bool set_owner(const struct json *request, struct problem *problem);
bool share_with_group(const struct json *request, struct problem *problem);
bool make_cgroup(const struct json *request, struct problem *problem);
bool remove_cgroup(const struct json *request, struct problem *problem);
bool freeze_cgroups(const struct json *request, struct problem *problem);
bool run_ip(const struct json *request, struct problem *problem);
bool run_nft(const struct json *request, struct problem *problem);
bool run_wg(const struct json *request, struct problem *problem);
bool attach_file(const struct json *request, struct problem *problem);
bool detach_file(const struct json *request, struct problem *problem);
bool run_drbd(const struct json *request, struct problem *problem);
bool mount_replica(const struct json *request, struct problem *problem);
bool check_replica(const struct json *request, struct problem *problem);
bool check_root(const struct json *request, struct problem *problem);
bool checksum_blocks(const struct json *request, struct problem *problem);
bool grow_file_system(const struct json *request, struct problem *problem);
bool forget_connections(const struct json *request, struct problem *problem);
bool forget_address(const struct json *request, struct problem *problem);
bool forget_stale_connections(const struct json *request, struct problem *problem);
bool describe_images(const struct json *request, struct problem *problem);
bool archive_image(const struct json *request, struct problem *problem);
/* Returns only if it fails. The connection then has no capabilities left. */
bool relay(const struct json *request, struct problem *problem);
bool float_addresses(const struct json *request, struct problem *problem);
