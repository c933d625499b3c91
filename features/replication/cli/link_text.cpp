#include "features/replication/cli/link_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/core/human.h"
#include "cli/terminal_text.h"

namespace covey {
namespace {

// 0 stands for no time.
bool is_earlier_time(int64_t a_ms, int64_t b_ms) { return a_ms > 0 && (b_ms == 0 || a_ms < b_ms); }

std::string behind_text(const api::LinkProgress& total, int64_t now_ms) {
  if (total.waiting == 0) return {};
  return fmt::format("{}{} behind ({})",
                     total.oldest_ms == 0 ? "" : human_span(now_ms - total.oldest_ms) + " and ",
                     human_size(total.waiting_bytes), human_count(total.waiting, "change"));
}

std::string failed_text(const api::LinkProgress& total) {
  if (total.failed == 0) return {};
  const std::string text = human_count(total.failed, "object") + " failed";
  return total.some_failed.empty() ? text : text + ": " + total.some_failed.front().error;
}

std::string failing_text(const api::LinkProgress& total, int64_t now_ms) {
  if (total.error.empty()) return {};
  if (total.failing_since_ms == 0) return "cannot send: " + total.error;
  return "unable to send for " + human_span(now_ms - total.failing_since_ms) + ": " + total.error;
}

}  // namespace

std::string hours_text(const api::RemotePace& pace) {
  const uint64_t from = pace.from_minute, until = pace.until_minute;
  if (from == until) return {};
  return fmt::format("{:02}:{:02}-{:02}:{:02}", from / 60, from % 60, until / 60, until % 60);
}

bool has_enabled_rule(const api::LinkProgress& bucket) {
  return std::ranges::any_of(bucket.rules, &api::LinkRule::enabled);
}

api::LinkProgress link_total(const std::vector<api::LinkProgress>& buckets) {
  api::LinkProgress sum;
  for (const api::LinkProgress& one : buckets) {
    sum.waiting += one.waiting, sum.waiting_bytes += one.waiting_bytes;
    sum.walking += one.walking, sum.walked += one.walked;
    sum.sent += one.sent, sum.sent_bytes += one.sent_bytes;
    sum.failed += one.failed, sum.failures += one.failures;
    if (sum.some_failed.empty()) sum.some_failed = one.some_failed;
    if (is_earlier_time(one.oldest_ms, sum.oldest_ms)) sum.oldest_ms = one.oldest_ms;
    if (one.error.empty()) continue;
    if (sum.error.empty() || is_earlier_time(one.failing_since_ms, sum.failing_since_ms))
      sum.error = one.error, sum.failing_since_ms = one.failing_since_ms;
  }
  return sum;
}

std::string progress_text(const api::LinkStatus& status,
                          const std::vector<api::LinkProgress>& buckets) {
  std::string text;
  auto add = [&text](const char* joint, const std::string& part) {
    if (!part.empty()) text += (text.empty() ? "" : joint) + part;
  };
  const api::LinkProgress total = link_total(buckets);
  add("", behind_text(total, status.now_ms));
  if (total.walking > 0)
    add(", ", fmt::format("scanning existing objects ({} so far)", total.walked));
  add(", ", failed_text(total));
  add("; ", failing_text(total, status.now_ms));
  if (!text.empty()) return terminal_text(std::move(text));
  if (!status.buckets_known) return "unknown (too few nodes are responding)";
  if (buckets.empty()) return "no bucket has a rule for this link";
  if (std::ranges::none_of(buckets, has_enabled_rule)) return "all rules are disabled";
  return status.silent.empty() ? "up to date" : "up to date on the nodes that responded";
}

std::string link_text(const api::LinkStatus& status) {
  const std::string progress = progress_text(status, status.buckets);
  if (status.link.paused) return "paused, " + progress;
  if (!status.link.outside_hours) return progress;
  return fmt::format("outside scheduled hours ({}), {}", hours_text(status.link.pace), progress);
}

}  // namespace covey
