#include "cli/quota.h"

#include "base/core/text.h"
#include "cli/print.h"

namespace covey {
namespace {

constexpr int64_t kOldMs = 10'000;
constexpr const char* kNotExact =
    "approximate: some nodes are not responding or are still synchronizing metadata; see `covey "
    "status`";

uint64_t at_least_zero(int64_t figure) { return std::max<int64_t>(figure, 0); }

}  // namespace

Command add_quota_options(Command command, QuotaOptions& options) {
  return command
      .option("--bytes", options.bytes,
              "the maximum size, such as 500M, 10G or 2T; `none` for no limit")
      .option("--objects", options.objects, "the maximum number of objects; `none` for no limit")
      .option("--none", options.none, "remove both limits");
}

Result<api::Quota> requested_quota(const QuotaOptions& options) {
  api::Quota quota;
  if (options.none || options.bytes == "none") quota.bytes.emplace(std::nullopt);
  if (options.none || options.objects == "none") quota.objects.emplace(std::nullopt);
  if (!options.bytes.empty() && options.bytes != "none") {
    const auto bytes = parse_size(options.bytes);
    if (!bytes)
      return usage_error("invalid value for --bytes: expected a size such as 500M, 10G or 2T");
    quota.bytes = *bytes;
  }
  if (!options.objects.empty() && options.objects != "none") {
    const auto objects = parse_number(options.objects);
    if (!objects) return usage_error("invalid value for --objects: expected a whole number");
    quota.objects = *objects;
  }
  if (!quota.bytes && !quota.objects)
    return usage_error("one of --bytes, --objects or --none is required");
  return quota;
}

std::string size_text(uint64_t bytes, uint64_t compressed_bytes) {
  std::string size = human_size(bytes);
  // A node of an older release does not report the second size.
  if (compressed_bytes == 0 || human_size(compressed_bytes) == size) return size;
  return fmt::format("{} ({} after compression)", size, human_size(compressed_bytes));
}

UsageCells usage_cells(const std::optional<api::Usage>& usage, std::string& footnote) {
  if (!usage) return {};
  if (!usage->exact) footnote = fmt::format("~ {}\n", kNotExact);
  const char* mark = usage->exact ? "" : "~";
  return {mark + std::to_string(at_least_zero(usage->objects)),
          mark + human_size(at_least_zero(usage->bytes)),
          mark + std::to_string(at_least_zero(usage->unfinished_uploads))};
}

std::string quota_text(const std::optional<api::Quota>& quota,
                       const std::optional<api::Usage>& usage) {
  if (!quota) return {};
  std::string text;
  if (const auto bytes = quota->bytes.value_or(std::nullopt)) text = human_size(*bytes);
  if (const auto objects = quota->objects.value_or(std::nullopt))
    text += (text.empty() ? "" : ", ") + human_count(*objects, "object");
  if (!text.empty() && usage)
    text += fmt::format(" ({}% used)", usage->quota_used_percent.value_or(0));
  return text;
}

void print_held(const std::optional<api::Quota>& quota, const std::optional<api::Usage>& usage) {
  if (!usage) return fmt::print("  usage: unknown, because too few nodes are responding\n");
  std::string line =
      fmt::format("  usage: {}{}, {}", usage->exact ? "" : "about ",
                  human_count(at_least_zero(usage->objects), "object"),
                  size_text(at_least_zero(usage->bytes), at_least_zero(usage->compressed_bytes)));
  if (usage->unfinished_uploads > 0)
    line += ", " + human_count(usage->unfinished_uploads, "incomplete upload");
  if (usage->age_ms > kOldMs)
    line += fmt::format(" (as of {}; too few nodes are responding)", human_ago(usage->age_ms));
  fmt::print("{}\n", line);
  if (!usage->exact) fmt::print("  {}\n", kNotExact);
  if (const std::string limits = quota_text(quota, usage); !limits.empty())
    fmt::print("  quota: {}\n", limits);
}

}  // namespace covey
