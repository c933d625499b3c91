#include "features/restore/cli/restore_command.h"

#include <unistd.h>

#include <ctime>

#include "base/os/uv_loop.h"
#include "cli/print.h"
#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "config/times.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr int kRestorePollMicros = 300'000;
constexpr size_t kLeftShownMax = 20, kLeftKeptMax = 100'000;

struct RestoreOptions {
  api::RestoreRequest request;
  std::string to;
  bool dry_run = false, yes = false, no_wait = false, status = false, cancel = false;
};

// In this box's zone, so that the operator sees how the time was understood.
std::string local_time_text(int64_t ms) {
  const time_t seconds = ms / 1000;
  tm parts{};
  ::localtime_r(&seconds, &parts);
  char text[48];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S %z", &parts)};
}

std::string restore_title(const std::string& bucket, const std::string& prefix,
                          const std::string& into, int64_t to_ms) {
  return fmt::format("{}{} as of {}{}", bucket,
                     prefix.empty() ? "" : "/" + terminal_text(prefix) + "*",
                     local_time_text(to_ms), into.empty() ? "" : ", into " + into);
}

void print_counts(const api::RestoreCounts& counts, bool planned, size_t names_max) {
  auto line = [](uint64_t keys, std::string_view what) {
    if (keys > 0) fmt::print("  {}: {}\n", what, human_count(keys, "key"));
  };
  line(counts.restored, planned ? "to restore" : "restored");
  line(counts.deleted, planned ? "to delete (did not exist at that time)" : "deleted");
  line(counts.same, "unchanged");
  line(counts.lost, "cannot be restored");
  line(counts.changed, "skipped (modified during the restore)");
  line(counts.failed, "failed");
  const size_t shown = std::min(counts.left.size(), names_max);
  for (size_t i = 0; i < shown; ++i)
    fmt::print("    {}\n", terminal_text(counts.left[i].key + ": " + counts.left[i].why));
  if (const uint64_t more = counts.lost + counts.changed + counts.failed - shown; more > 0)
    fmt::print("    and {} more; use --dry-run to list the keys that cannot be restored\n", more);
}

bool is_whole(const api::RestoreCounts& counts) {
  return counts.lost + counts.changed + counts.failed == 0;
}

// Sets the time of `request`.
Result<api::RestorePlan> plan_restore(const Cli& cli, api::RestoreRequest& request) {
  UvLoop clock("covey");
  ProgressLine progress(clock);
  api::RestorePlan all;
  do {
    TRY(api::RestorePlan step, cli.ask(api::kPlanRestore, request));
    all.to_ms = request.to_ms = step.to_ms, request.ago_ms = 0;
    all.warnings = std::move(step.warnings), request.after = step.next;
    using Counts = api::RestoreCounts;
    for (const auto count : {&Counts::keys, &Counts::restored, &Counts::deleted, &Counts::same,
                             &Counts::lost, &Counts::failed})
      all.counts.*count += step.counts.*count;
    for (api::LeftKey& one : step.counts.left)
      if (all.counts.left.size() < kLeftKeptMax) all.counts.left.push_back(std::move(one));
    progress.show(fmt::format("planning: {} so far", human_count(all.counts.keys, "key")));
  } while (!request.after.empty());
  return all;
}

void print_restore(const api::RestoreState& restore) {
  const std::string& target = restore.into.empty() ? restore.bucket : restore.into;
  const bool incomplete = restore.state == "done" && !is_whole(restore.counts);
  fmt::print("{}: {}\n", incomplete ? "partially done" : restore.state,
             restore_title(restore.bucket, restore.prefix, restore.into, restore.to_ms));
  print_counts(restore.counts, false, kLeftShownMax);
  if (!restore.error.empty()) fmt::print("! {}\n", terminal_text(restore.error));
  if (restore.state == "running")
    fmt::print("to follow the progress: covey bucket restore {} --status\n", target);
  else if (restore.into.empty())
    fmt::print("to undo the restore: covey bucket restore {} --to {}{}\n", target,
               iso8601_ms({restore.began_ms}),
               restore.prefix.empty() ? "" : " (with the same --prefix)");
}

Exit follow_restore(const Cli& cli, const std::string& target, bool no_wait) {
  TRY(api::RestoreState restore, cli.ask(api::kGetRestore, {target}));
  UvLoop clock("covey");
  for (ProgressLine progress(clock); restore.state == "running" && !no_wait;) {
    progress.show(fmt::format(
        "keys processed: {}{}; the restore continues if you interrupt this command{}",
        restore.counts.keys,
        restore.planned > 0 ? fmt::format(" of {}", std::max(restore.planned, restore.counts.keys))
                            : "",
        restore.error.empty() ? "" : "; retrying after error: " + terminal_text(restore.error)));
    ::usleep(kRestorePollMicros);
    auto now = cli.ask(api::kGetRestore, {target});
    if (!now)
      now.error().message +=
          "\nto follow the restore from another node: covey bucket restore " + target + " --status";
    TRY(restore, std::move(now));
  }
  cli.json ? print_json(restore) : print_restore(restore);
  const bool good =
      restore.state == "running" || (restore.state == "done" && is_whole(restore.counts));
  return good ? kExitOk : kExitFailed;
}

Exit run_restore(const Cli& cli, const RestoreOptions& options) {
  api::RestoreRequest request = options.request;
  const std::string target = request.into.empty() ? request.bucket : request.into;
  if (options.cancel) return cli.show(api::kCancelRestore, {target}, print_restore);
  if (options.status) return follow_restore(cli, target, options.no_wait);
  if (const auto time = parse_inclusive_time(options.to))
    request.to_ms = time->ms;
  else if (const auto ago = parse_duration(options.to); ago && ago->count() > 0)
    request.ago_ms = std::min<int64_t>(ago->count(), INT32_MAX) * 1000;
  else
    return usage_error(
        "invalid value for --to: expected a time such as \"2026-12-24 14:00\" or \"2026-12-24 "
        "14:00:05 +01:00\", or an age such as 90m or 2d. If a time zone name is not accepted, use "
        "its UTC offset");
  TRY(const api::RestorePlan plan, plan_restore(cli, request));
  const bool has_work = plan.counts.restored + plan.counts.deleted > 0;
  if (!cli.json) {
    fmt::print("plan: {}\n",
               restore_title(request.bucket, request.prefix, request.into, plan.to_ms));
    print_counts(plan.counts, true, options.dry_run ? SIZE_MAX : kLeftShownMax);
    for (const std::string& warning : plan.warnings) fmt::print("! {}\n", warning);
    fmt::print("{}\n", has_work ? "no versions will be destroyed" : "there is nothing to restore");
    std::fflush(stdout);
  }
  if (options.dry_run || !has_work) {
    if (cli.json) print_json(plan);
    return is_whole(plan.counts) ? kExitOk : kExitFailed;
  }
  if (!options.yes && !confirmed()) return kExitFailed;
  request.planned = plan.counts.keys;
  TRY_STATUS(cli.ask(api::kStartRestore, request));
  return follow_restore(cli, target, options.no_wait);
}

}  // namespace

void add_restore_command(Command root) {
  auto& options = root.arguments<RestoreOptions>();
  root.find("bucket")
      .add("restore",
           "restore a versioned bucket to a point in time without destroying any version; exits "
           "with status 0 if every key was restored",
           run_restore, options)
      .example(
          "covey bucket restore photos --to \"2026-12-24 14:00\"\n"
          "  covey bucket restore datasets --to 2d --prefix cats/ --into run-17")
      .json()
      .option("bucket", options.request.bucket, "the bucket name")
      .required()
      .option(
          "--to", options.to,
          "a time (in this machine's time zone unless one is given), or an age such as 90m or 2d")
      .option("--prefix", options.request.prefix, "only keys with this prefix")
      .option("--into", options.request.into,
              "restore into this new or empty bucket and leave the original unchanged")
      .option("--dry-run", options.dry_run, "only show what would change")
      .option("--yes", options.yes, "skip confirmation")
      .option("--no-wait", options.no_wait, "do not wait for the restore to finish")
      .option("--status", options.status,
              "follow the progress of the latest restore into the bucket")
      .excludes("--to")
      .option("--cancel", options.cancel, "cancel the restore; changes already made are kept")
      .excludes("--to")
      .excludes("--dry-run");
}

}  // namespace covey
