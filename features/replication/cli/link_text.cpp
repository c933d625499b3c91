#include "features/replication/cli/link_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <vector>

#include "base/core/human.h"
#include "cli/terminal_text.h"
#include "config/config.h"

namespace covey {
namespace {

std::optional<uint32_t> minute_from(std::string_view text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos || text.size() != colon + 3) return std::nullopt;
  auto number = [](std::string_view digits) {
    uint32_t value = 0;
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
    return error == std::errc() && end == digits.end() && value < 100 ? value : 100;
  };
  const uint32_t hour = number(text.substr(0, colon)), minute = number(text.substr(colon + 1));
  if (minute > 59 || hour * 60 + minute > 24 * 60) return std::nullopt;
  return hour * 60 + minute;
}

uint64_t sum_over(const Json& buckets, const char* field) {
  uint64_t sum = 0;
  for (const Json& bucket : buckets) sum += number_of(bucket, field);
  return sum;
}

// The bucket in which this time is the earliest; null: none has it.
Json earliest_by(const Json& buckets, const char* ms_field) {
  Json found;
  for (const Json& bucket : buckets) {
    const uint64_t ms = number_of(bucket, ms_field);
    if (ms > 0 && ms < number_of(found, ms_field, UINT64_MAX)) found = bucket;
  }
  return found;
}

// By the node's clock.
std::string span_since(const Json& link, const Json& bucket, const char* ms_field) {
  return human_span(static_cast<int64_t>(number_of(link, "now_ms") - number_of(bucket, ms_field)));
}

std::string behind_text(const Json& link, const Json& buckets) {
  const uint64_t waiting = sum_over(buckets, "waiting");
  if (waiting == 0) return {};
  const Json oldest = earliest_by(buckets, "oldest_ms");
  return fmt::format(
      "{}{} behind ({})", oldest.is_null() ? "" : span_since(link, oldest, "oldest_ms") + " and ",
      human_size(sum_over(buckets, "waiting_bytes")), human_count(waiting, "change"));
}

std::string failed_text(const Json& buckets) {
  const uint64_t failed = sum_over(buckets, "failed");
  if (failed == 0) return {};
  const std::string text = human_count(failed, "object") + " failed";
  for (const Json& bucket : buckets)
    for (const Json& one : part_of(bucket, "some_failed"))
      return text + ": " + text_of(one, "error");
  return text;
}

std::string failing_text(const Json& link, const Json& buckets) {
  const Json first = earliest_by(buckets, "failing_since_ms");
  if (!text_of(first, "error").empty())
    return fmt::format("cannot send for {}: {}", span_since(link, first, "failing_since_ms"),
                       text_of(first, "error"));
  for (const Json& bucket : buckets)
    if (!text_of(bucket, "error").empty()) return "cannot send: " + text_of(bucket, "error");
  return {};
}

}  // namespace

std::optional<uint64_t> parse_bandwidth(std::string_view text) {
  if (text == "unlimited" || text == "0") return 0;
  if (text.ends_with("/s")) text.remove_suffix(2);
  const bool bits = text.ends_with("bit");
  if (!bits && !text.ends_with('B')) return std::nullopt;
  std::string size = std::string(text.substr(0, text.size() - (bits ? 3 : 1))) + "B";
  std::replace(size.begin(), size.end(), 'k', 'K');
  const auto count = parse_size(size);
  if (!count || *count < (bits ? 8 : 1)) return std::nullopt;  // it would mean no limit
  return bits ? *count / 8 : *count;
}

std::string bandwidth_text(uint64_t bytes_per_second) {
  return fmt::format("{:g} Mbit/s ({}/s)", static_cast<double>(bytes_per_second) * 8 / 1e6,
                     human_size(bytes_per_second));
}

std::optional<LinkHours> parse_hours(std::string_view text) {
  if (text == "all") return LinkHours();
  const size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto from = minute_from(text.substr(0, dash)), until = minute_from(text.substr(dash + 1));
  if (!from || !until || *from == *until) return std::nullopt;
  return LinkHours{*from % (24 * 60), *until % (24 * 60)};
}

std::string hours_text(const Json& link) {
  const uint64_t from = number_of(link, "from_minute"), until = number_of(link, "until_minute");
  if (from == until) return {};
  return fmt::format("{:02}:{:02}-{:02}:{:02}", from / 60, from % 60, until / 60, until % 60);
}

bool has_enabled_rule(const Json& bucket) {
  const Json rules = part_of(bucket, "rules");
  return std::any_of(rules.begin(), rules.end(),
                     [](const Json& rule) { return flag_of(rule, "enabled"); });
}

uint64_t link_total(const Json& link, const char* field) {
  return sum_over(part_of(link, "buckets"), field);
}

std::string progress_text(const Json& link, const Json& buckets) {
  std::string text;
  auto add = [&text](const char* joint, const std::string& part) {
    if (!part.empty()) text += (text.empty() ? "" : joint) + part;
  };
  add("", behind_text(link, buckets));
  if (sum_over(buckets, "walking") > 0)
    add(", ", fmt::format("still looking at the existing objects ({} so far)",
                          sum_over(buckets, "walked")));
  add(", ", failed_text(buckets));
  add("; ", failing_text(link, buckets));
  if (!text.empty()) return terminal_text(std::move(text));
  if (!flag_of(link, "buckets_known", true)) return "not known: too few nodes answer";
  if (buckets.empty()) return "no bucket has a rule for it";
  if (std::none_of(buckets.begin(), buckets.end(), has_enabled_rule))
    return "its rules are disabled";
  return part_of(link, "silent").empty() ? "up to date" : "up to date on the nodes that answer";
}

std::string link_text(const Json& link) {
  const std::string progress = progress_text(link, part_of(link, "buckets"));
  if (flag_of(link, "paused")) return "paused, " + progress;
  if (!flag_of(link, "outside_hours")) return progress;
  return fmt::format("outside its hours ({}), {}", hours_text(link), progress);
}

}  // namespace covey
