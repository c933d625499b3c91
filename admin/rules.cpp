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

std::string from(WallTime date) { return "from " + iso8601(date).substr(0, 10) + " on"; }

Parts conditions(const LifecycleFilter& filter) {
  Parts parts;
  if (filter.prefix && !filter.prefix->empty())
    parts.push_back("names that begin with " + *filter.prefix);
  for (const auto& [key, value] : filter.tags) parts.push_back("the tag " + key + "=" + value);
  if (filter.larger_than) parts.push_back("more than " + human_size(*filter.larger_than));
  if (filter.smaller_than) parts.push_back("less than " + human_size(*filter.smaller_than));
  return parts;
}

void add_transitions(Parts& parts, std::string_view what,
                     const std::vector<LifecycleTransition>& transitions) {
  for (const LifecycleTransition& to : transitions)
    parts.push_back(fmt::format("{} become {} {}", what, to.storage_class,
                                to.days ? after(*to.days) : from(*to.date)));
}

}  // namespace

std::string versions_in_words(const BucketState& bucket) {
  if (!bucket.has_versions()) return {};
  if (bucket.versioning == Versioning::kSuspended)
    return "keeps the versions that it has, and makes no new ones";
  const BucketLock& lock = bucket.lock;
  if (!lock.enabled) return "keeps versions";
  if (lock.mode == Retention::kNone) return "keeps versions, which can be locked";
  const uint32_t count = lock.years > 0 ? lock.years : lock.days;
  return fmt::format("keeps versions; new ones are locked for {} {}{} ({})", count,
                     lock.years > 0 ? "year" : "day", count == 1 ? "" : "s",
                     retention_name(lock.mode));
}

std::string log_in_words(const BucketState& bucket) {
  auto kept = bucket.settings.find(kLoggingSetting);
  auto target = kept == bucket.settings.end() ? std::nullopt : parse_log_target(kept->second);
  if (!target) return {};
  return "into bucket " + target->bucket +
         (target->prefix.empty() ? "" : ", names begin with " + target->prefix);
}

std::string in_words(const LifecycleRule& rule) {
  Parts acts;
  add_transitions(acts, "objects", rule.transitions);
  if (rule.expire_days) acts.push_back("objects are deleted " + after(*rule.expire_days));
  if (rule.expire_date) acts.push_back("objects are deleted " + from(*rule.expire_date));
  if (rule.expire_lone_markers.value_or(false))
    acts.emplace_back("delete markers go when nothing is behind them");
  add_transitions(acts, "past versions", rule.past_transitions);
  if (rule.expire_past_days) {
    acts.push_back("past versions are deleted " + after(*rule.expire_past_days));
    if (rule.keep_past > 0) acts.back() += fmt::format(", but the newest {}", rule.keep_past);
  }
  if (rule.abort_uploads_days)
    acts.push_back("unfinished uploads are aborted " + after(*rule.abort_uploads_days));
  if (acts.empty()) acts.emplace_back("nothing is done");
  const Parts only = conditions(rule.filter);
  return rule.id + (only.empty() ? "" : ", for ") + joined(only, " and ") + ": " +
         joined(acts, "; ") + (rule.enabled ? "" : " (switched off)");
}

}  // namespace covey
