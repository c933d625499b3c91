// link check: compares both sides, one step of the node after the other.
#include <algorithm>

#include "base/core/human.h"
#include "features/replication/cli/comparison.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

Exit run_link_check(const Cli& cli, const api::LinkRequest& request) {
  TRY(const api::LinkStatus status, ask_link(cli, request));
  const std::string& name = request.name;
  // A check of nothing must not look like a good one.
  if (std::ranges::none_of(status.buckets, has_enabled_rule))
    return fail(ErrorCode::kInvalid,
                "nothing to compare for link " + name + ": " + link_text(status));
  const api::LinkProgress total = link_total(status.buckets);
  api::LinkCheckReport report{.name = name, .changes_wait = total.waiting + total.walking > 0};
  if (report.changes_wait)
    fmt::print(stderr, "! some changes are still pending and will appear as differences: {}\n",
               link_text(status));
  Comparison check(cli, report);
  auto count = [&report](const api::LinkCheckStep& step) { report.only_there += step.only_there; };
  for (const api::LinkProgress& one : status.buckets) {
    if (!has_enabled_rule(one)) continue;
    const int code = check.compare(api::kCheckLink, {name, one.bucket}, one.bucket, count);
    if (code != kExitOk) return code;
  }
  if (cli.json) return print_json(report), check.exit_code();
  fmt::print("{}: {}\n", name, check.conclude());
  if (report.only_there > 0)
    fmt::print(
        "Ignored {} found only at the destination. This is not an error: the destination keeps "
        "deleted "
        "versions.\n",
        human_count(report.only_there, "version"));
  if (report.differing > 0 && !report.changes_wait)
    fmt::print("To send the missing objects, run: covey link resync {}\n", name);
  return check.exit_code();
}

}  // namespace

void add_link_check(Command link) {
  auto& request = link.arguments<api::LinkRequest>();
  const Command check =
      link.add("check", "compare the source and destination; exits with status 0 if they match",
               run_link_check, request);
  with_link_name(check, request.name)
      .example("covey link check core --bucket cameras")
      .option("--bucket", request.bucket, "only this bucket");
}

}  // namespace covey
