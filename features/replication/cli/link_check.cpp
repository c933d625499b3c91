// link check: compares both sides, one step of the node after the other.
#include <fmt/format.h>

#include "features/replication/cli/comparison.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

void print_link_check(const CliOptions& options, const std::string& link, const Comparison& check,
                      bool unfinished) {
  const uint64_t only_there = number_of(check.sums, "only_there");
  if (options.json) {
    print_json({{"name", link},
                {"compared", check.compared},
                {"differing", check.differing},
                {"only_there", only_there},
                {"changes_wait", unfinished},
                {"differences", check.differences}});
    return;
  }
  fmt::print("{}: {}\n", link, check.conclude());
  if (only_there > 0)
    fmt::print("{} more only there, which is no fault: removed versions stay on that side\n",
               only_there);
  if (check.differing > 0 && !unfinished)
    fmt::print("To send what the other side lacks: covey link resync {}\n", link);
}

}  // namespace

int run_link_check(const CliOptions& options, const LinkOptions& link) {
  int code = kExitOk;
  const Json state = request_link(options, link, code);
  if (code != kExitOk) return code;
  std::vector<std::string> buckets;
  for (const Json& bucket : part_of(state, "buckets"))
    if (has_enabled_rule(bucket)) buckets.push_back(text_of(bucket, "bucket"));
  // A check of nothing must not look like a good one.
  if (buckets.empty()) {
    fmt::print(stderr, "covey: nothing to compare: {}: {}\n", link.name, link_text(state));
    return kExitFailed;
  }
  const bool unfinished = link_total(state, "waiting") + link_total(state, "walking") > 0;
  if (unfinished)
    fmt::print(stderr, "! changes still wait, and will show as differences: {}\n",
               link_text(state));
  Comparison check(options, "/v1/links/check");
  for (const std::string& bucket : buckets)
    if (code = check.compare({{"name", link.name}, {"bucket", bucket}}); code != kExitOk)
      return code;
  print_link_check(options, link.name, check, unfinished);
  return check.exit_code();
}

}  // namespace covey
