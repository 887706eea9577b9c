/* Lists Trivet's tables of nftables. The agent asks every few seconds, so this does not start `nft`. */
#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include <unistd.h>

#include "netfilter.h"
#include "operations.h"

enum { nftables = NFNL_SUBSYS_NFTABLES << 8 };
static const char prefix[] = "trivet-";

static bool note_rule(const struct nlmsghdr *rule, void *has_rule) {
  (void)rule;
  *(bool *)has_rule = true;
  return false;
}

/* Requests for tables and for rules name their table with the same attribute. */
static int find_rule(int family, const struct nlattr *table_name, bool *has_rule) {
  const int netlink = open_netfilter();
  if (netlink < 0) return errno;
  const bool is_sent = send_netfilter(netlink, nftables | NFT_MSG_GETRULE, NLM_F_DUMP, family, table_name);
  const int error = is_sent ? read_dump(netlink, note_rule, has_rule) : errno;
  close(netlink);
  return error;
}

static bool add_table(const struct nlmsghdr *table, void *context) {
  int *error = context;
  const struct nlattr *name = attribute_of(table, NFTA_TABLE_NAME);
  bool has_rule = false;
  if (strncmp(text_in(name), prefix, sizeof prefix - 1) == 0)
    *error = find_rule(family_of(table), name, &has_rule);
  const size_t used = strlen(answer_text);
  if (has_rule) {
    snprintf(answer_text + used, max_answer_text - used, "%s %s %lld\n", family_name(family_of(table)),
             text_in(name), number_in(attribute_of(table, NFTA_TABLE_HANDLE)));
  }
  return *error == 0;
}

bool list_tables(json_t *request, struct problem *problem) {
  (void)request;
  const int netlink = open_netfilter();
  const bool is_sent = netlink >= 0 && send_netfilter(netlink, nftables | NFT_MSG_GETTABLE, NLM_F_DUMP, 0, NULL);
  int of_rules = 0;
  int error = is_sent ? read_dump(netlink, add_table, &of_rules) : errno;
  if (error == 0) error = of_rules;
  return error == 0 || fail(problem, error, "The tables of nftables cannot be read: %s", strerror(error));
}
