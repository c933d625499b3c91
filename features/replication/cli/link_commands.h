// `covey link`.
#pragma once

#include <string>
#include <vector>

#include "cli/commands.h"
#include "features/replication/cli/way_options.h"

namespace covey {

struct LinkOptions : WayOptions {
  std::string name, bucket;
  std::vector<std::string> buckets, prefixes, first, owners;
  bool plain = false, all_owners = false, revoke = false;
  // Each with its opposite, for `set`.
  bool mirror = false, no_mirror = false, only_new = false, existing = false;
  bool users = false, no_users = false, virtual_hosts = false, no_virtual_hosts = false;
  // accept
  std::string owner, keep_removed;
  bool lock = false;
};

struct LinkCommands final : FeatureCommands {
  std::vector<CommandRow> grammar(CliOptions& options) override;
  LinkOptions link;
};

int run_link_accept(const CliOptions& options, const LinkOptions& link);
int run_link_add(const CliOptions& options, const LinkOptions& link);
int run_link_set(const CliOptions& options, const LinkOptions& link);
int run_link_status(const CliOptions& options, const LinkOptions& link);
int run_link_check(const CliOptions& options, const LinkOptions& link);
int run_link_pause(const CliOptions& options, const LinkOptions& link);
int run_link_resume(const CliOptions& options, const LinkOptions& link);
int run_link_retry(const CliOptions& options, const LinkOptions& link);
int run_link_forget(const CliOptions& options, const LinkOptions& link);
int run_link_resync(const CliOptions& options, const LinkOptions& link);
int run_link_remove(const CliOptions& options, const LinkOptions& link);

// The state of the link, as request(); with `link.bucket`, its "buckets" has only that one.
Json request_link(const CliOptions& options, const LinkOptions& link, int& exit_code);

}  // namespace covey
