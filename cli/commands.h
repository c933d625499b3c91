// The commands of `covey`, by family, and what they share.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/core/human.h"
#include "box/rebuild.h"
#include "cli/cli.h"
#include "cli/client.h"

namespace covey {

inline constexpr const char* kSameName = "true";  // a flag without a value

// All options of the command line; each command uses its own.
struct CliOptions {
  std::vector<FeatureCommands*> features;
  std::string config;
  int answer_within_s = kAnswerWithinSeconds;  // longer where the node asks another store
  bool json = false, watch = false, jobs = false;
  // init, join
  std::string dir, name, zone, advertise, token;
  std::vector<std::string> seeds, data_dirs;
  bool serve = false;
  // keys
  std::string access_key, user, new_user_id;
  bool rewrap = false;  // kms
  bool secret_on_stdin = false, no_buckets = false, create_buckets = false;
  // buckets
  std::string bucket, key, consistency;
  bool read = false, write = false, owner = false;
  std::string bytes, objects;  // quotas
  bool no_quota = false;
  bool errors = false;  // trace
  // policies
  std::string policy, file, action, resource;
  std::vector<std::string> with;
  // invite, secret
  std::string expires = "1h";
  bool force = false;
  // kms: the name of the key in the key service; kSameName: the same name as here
  std::string external;
  // image
  std::string card_expires = "1d", ssh_key, sources;
  // nodes, layout
  std::string node;
  std::vector<std::string> remove, add, lost;
  bool no_wait = false, yes = false, accept_loss = false, read_only = false;
  std::string endpoint;            // of `covey doctor`
  std::vector<std::string> words;  // of `covey help`
  // meta
  bool list = false;
  RebuildOptions rebuild;
};

// Text for people in columns, each as wide as its widest cell.
class TextTable {
 public:
  explicit TextTable(std::vector<std::string> header) { add(std::move(header)); }
  void add(std::vector<std::string> row) { rows_.push_back(std::move(row)); }
  std::string str() const;

 private:
  std::vector<std::vector<std::string>> rows_;
};
std::string human_time(uint64_t ms_since_1970);
// How long ago `ms_field` was, as human_ago().
std::string ago_of(const Json& json, const char* ms_field);

// "a, b" of a list of texts, or of the "name" of each object.
std::string names_in(const Json& list);
// Whose buckets may use a target or a link, in words.
std::string owners_of(const Json& shown);
// Prints what is wrong with the command line, and returns the exit code.
int usage_error(const std::string& what);

// The S3 address of this node; any other node, or a load balancer, does as well.
std::string own_s3_endpoint(const CliOptions& options);
// Where a program on this box reaches it.
std::string local_s3_endpoint(const Config& config);

void print_json(const Json& json);
void print_bucket(const Json& bucket);
// Whether the name can be used in a path without escaping. not_plain() prints that it cannot, and
// returns the exit code.
bool plain(const std::string& name);
int not_plain(const std::string& name);

// Asks at a terminal whether to go on. Without a terminal it prints that --yes is needed. The
// caller has printed the risks before.
bool confirmed();

// The progress of a layout change and the nodes that it waits for, in one line. `change` is the one
// of /v1/layout.
std::string change_progress(const Json& change);

// Sends a request to the node of `options.config`. After an error it prints the message to stderr,
// sets `exit_code`, and returns null.
Json request(const CliOptions& options, const std::string& method, const std::string& target,
             const Json& body, int& exit_code);

int run_init(const CliOptions& options, ServeNode serve);
int run_join(const CliOptions& options, ServeNode serve);
int run_prepare(const CliOptions& options);
int run_status(const CliOptions& options);
int run_trace(const CliOptions& options);
// `last`: how many deeds, the latest. 0 when all nodes told of theirs.
int run_who(const CliOptions& options, uint64_t last);
int run_reload(const CliOptions& options);
int run_doctor(const CliOptions& options);
int run_nodes(const CliOptions& options);
int run_node_remove(const CliOptions& options);
int run_node_add(const CliOptions& options);
int run_node_check(const CliOptions& options);
int run_layout(const CliOptions& options);
int run_layout_plan(const CliOptions& options);
int run_layout_apply(const CliOptions& options);
int run_layout_revert(const CliOptions& options);
int run_recover(const CliOptions& options);
int run_meta_snapshot(const CliOptions& options);
int rebuild_command(const Config& config, const RebuildOptions& wish);
int run_repair_status(const CliOptions& options);
int run_repair_start(const CliOptions& options);
int run_repair_pause(const CliOptions& options);
int run_repair_resume(const CliOptions& options);
int run_invite(const CliOptions& options);
int run_image_user_data(const CliOptions& options);
int run_secret_rotate(const CliOptions& options);
int run_secret_status(const CliOptions& options);
int run_secret_show(const CliOptions& options);
int run_key_create(const CliOptions& options);
int run_key_import(const CliOptions& options);
int run_key_list(const CliOptions& options);
int run_key_show(const CliOptions& options);
int run_key_delete(const CliOptions& options);
int run_bucket_create(const CliOptions& options);
int run_bucket_list(const CliOptions& options);
int run_bucket_show(const CliOptions& options);
int run_bucket_delete(const CliOptions& options);
int run_bucket_conflicts(const CliOptions& options);
int run_bucket_allow(const CliOptions& options);
int run_bucket_give(const CliOptions& options);
int run_bucket_quota(const CliOptions& options);
int run_kms_create(const CliOptions& options);
int run_kms_import(const CliOptions& options);
int run_kms_list(const CliOptions& options);
int run_kms_rotate(const CliOptions& options);
int run_kms_disable(const CliOptions& options);
int run_kms_enable(const CliOptions& options);
int run_kms_delete(const CliOptions& options);
int run_user_list(const CliOptions& options);
int run_user_show(const CliOptions& options);
int run_user_quota(const CliOptions& options);
int run_user_allow(const CliOptions& options);
int run_user_policy_list(const CliOptions& options);
int run_user_policy_get(const CliOptions& options);
int run_user_policy_put(const CliOptions& options);
int run_user_policy_delete(const CliOptions& options);
int run_user_end_sessions(const CliOptions& options);
int run_access_explain(const CliOptions& options);

}  // namespace covey
