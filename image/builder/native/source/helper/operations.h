/* The helper's operations. Each has fixed fields, which are checked before it runs. */
#pragma once
#include "../json.h"
#include "../problem.h"

/* Checks the request and performs its operation. The code of a problem is an errno. */
bool run_operation(json_t *request, struct problem *problem);

/* Whether an optional flag of a checked request is true. */
bool has_flag(json_t *request, const char *name);

/* The connection, for operations that send data before their answer. */
extern FILE *client_output;

/* The result of `measure` or `copyTree` in bytes. -1 after other operations. */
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
bool mount_tmpfs(json_t *request, struct problem *problem);
bool mount_layers(json_t *request, struct problem *problem);
bool mount_huge_pages(json_t *request, struct problem *problem);
bool bind_host_path(json_t *request, struct problem *problem);
bool bind_sub_path(json_t *request, struct problem *problem);
bool mount_nfs(json_t *request, struct problem *problem);
bool limit_size(json_t *request, struct problem *problem);
bool unmount(json_t *request, struct problem *problem);
bool make_directory(json_t *request, struct problem *problem);
bool erase_tree(json_t *request, struct problem *problem);
bool move_tree(json_t *request, struct problem *problem);
bool remove_tree(json_t *request, struct problem *problem);
bool measure(json_t *request, struct problem *problem);
bool copy_tree(json_t *request, struct problem *problem);
bool sync_tree(json_t *request, struct problem *problem);
bool fingerprint(json_t *request, struct problem *problem);
bool keep_layer(json_t *request, struct problem *problem);
bool list_written(json_t *request, struct problem *problem);
bool check_host_path(json_t *request, struct problem *problem);
bool set_owner(json_t *request, struct problem *problem);
bool share_with_group(json_t *request, struct problem *problem);
bool make_cgroup(json_t *request, struct problem *problem);
bool remove_cgroup(json_t *request, struct problem *problem);
bool freeze_cgroups(json_t *request, struct problem *problem);
bool run_ip(json_t *request, struct problem *problem);
bool run_nft(json_t *request, struct problem *problem);
bool list_tables(json_t *request, struct problem *problem);
bool probe_path(json_t *request, struct problem *problem);
bool run_wg(json_t *request, struct problem *problem);
bool allow_relay(json_t *request, struct problem *problem);
bool attach_file(json_t *request, struct problem *problem);
bool detach_file(json_t *request, struct problem *problem);
bool run_drbd(json_t *request, struct problem *problem);
bool mount_replica(json_t *request, struct problem *problem);
bool check_replica(json_t *request, struct problem *problem);
bool check_root(json_t *request, struct problem *problem);
bool checksum_blocks(json_t *request, struct problem *problem);
bool grow_file_system(json_t *request, struct problem *problem);
bool forget_address(json_t *request, struct problem *problem);
bool forget_stale_connections(json_t *request, struct problem *problem);
bool describe_images(json_t *request, struct problem *problem);
bool archive_image(json_t *request, struct problem *problem);
/* Returns only if it fails. The connection then has no capabilities left. */
bool relay(json_t *request, struct problem *problem);
bool float_addresses(json_t *request, struct problem *problem);
