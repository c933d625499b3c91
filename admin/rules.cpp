#include "admin/rules.h"

#include <fmt/format.h>

#include "base/core/human.h"
#include "s3gw/ops/bucket_log.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

using Parts = std::vector<std::string>;

std::string after(uint32_t days) {
  return fmt::format("after {} {}", days, days == 1 ? "day" : "days");
}

std::string from(WallTime date) { return "starting on " + iso8601(date).substr(0, 10); }

Parts conditions(const LifecycleFilter& filter) {
  Parts parts;
  if (filter.prefix && !filter.prefix->empty()) parts.push_back("prefix " + *filter.prefix);
  for (const auto& [key, value] : filter.tags) parts.push_back("tag " + key + "=" + value);
  if (filter.larger_than) parts.push_back("size over " + human_size(*filter.larger_than));
  if (filter.smaller_than) parts.push_back("size under " + human_size(*filter.smaller_than));
  return parts;
}

void add_transitions(Parts& parts, std::string_view what,
                     const std::vector<LifecycleTransition>& transitions) {
  for (const LifecycleTransition& to : transitions)
    parts.push_back(fmt::format("{} transition to {} {}", what, to.storage_class,
                                to.days ? after(*to.days) : from(*to.date)));
}

}  // namespace

std::string versions_in_words(const BucketState& bucket) {
  if (!bucket.has_versions()) return {};
  if (bucket.versioning == Versioning::kSuspended)
    return "versioning is suspended; existing versions are retained";
  const BucketLock& lock = bucket.lock;
  if (!lock.enabled) return "versioning is enabled";
  if (lock.mode == Retention::kNone) return "versioning and object lock are enabled";
  const uint32_t count = lock.years > 0 ? lock.years : lock.days;
  return fmt::format("versioning is enabled; new versions are locked for {} {}{} ({})", count,
                     lock.years > 0 ? "year" : "day", count == 1 ? "" : "s",
                     retention_name(lock.mode));
}

std::string log_in_words(const BucketState& bucket) {
  auto kept = bucket.settings.find(kLoggingSetting);
  auto target = kept == bucket.settings.end() ? std::nullopt : parse_log_target(kept->second);
  if (!target) return {};
  return "to bucket " + target->bucket +
         (target->prefix.empty() ? "" : " with prefix " + target->prefix);
}

std::string in_words(const LifecycleRule& rule) {
  Parts acts;
  add_transitions(acts, "objects", rule.transitions);
  if (rule.expire_days) acts.push_back("objects are deleted " + after(*rule.expire_days));
  if (rule.expire_date) acts.push_back("objects are deleted " + from(*rule.expire_date));
  if (rule.expire_lone_markers.value_or(false))
    acts.emplace_back("expired delete markers are removed");
  add_transitions(acts, "noncurrent versions", rule.past_transitions);
  if (rule.expire_past_days) {
    acts.push_back("noncurrent versions are deleted " + after(*rule.expire_past_days));
    if (rule.keep_past > 0)
      acts.back() += fmt::format(", except for the newest {}", rule.keep_past);
  }
  if (rule.abort_uploads_days)
    acts.push_back("incomplete multipart uploads are aborted " + after(*rule.abort_uploads_days));
  if (acts.empty()) acts.emplace_back("no actions");
  const Parts only = conditions(rule.filter);
  return rule.id + (only.empty() ? "" : ", for ") + joined(only, " and ") + ": " +
         joined(acts, "; ") + (rule.enabled ? "" : " (disabled)");
}

}  // namespace covey
