#include "logs/recent_errors.h"

#include <algorithm>

namespace covey {
namespace {

constexpr size_t kErrorTextBytesMax = 1024;

int64_t minute_at(TimePoint time) { return (time - TimePoint()) / std::chrono::minutes(1); }

}  // namespace

void RecentErrors::add(const RequestRecord& record, TimePoint now) {
  const std::string bucket = record.bucket.substr(0, kErrorTextBytesMax);
  auto known = std::find_if(groups_.begin(), groups_.end(), [&](const Counted& one) {
    const Group& group = one.group;
    return group.error == record.error && group.user == record.user &&
           group.action == record.action && group.bucket == bucket;
  });
  if (known == groups_.end()) {
    if (groups_.size() == kGroupsMax) groups_.pop_back();
    Group group{std::string(record.error), record.user, std::string(record.action), bucket};
    known = groups_.insert(groups_.end(), Counted{std::move(group), {}});
  }
  known->group.key.assign(record.key, 0, kErrorTextBytesMax);
  known->group.reason.assign(record.reason, 0, kErrorTextBytesMax);
  auto& minutes = known->minutes;
  const int64_t minute = minute_at(now);
  if (minutes.empty() || minutes.back().first != minute) minutes.emplace_back(minute, 0);
  ++minutes.back().second;
  while (minutes.front().first <= minute - kMinutes) minutes.pop_front();
  std::rotate(groups_.begin(), known, known + 1);
}

std::vector<RecentErrors::Group> RecentErrors::list(TimePoint now) const {
  std::vector<Group> recent;
  for (const Counted& one : groups_) {
    Group group = one.group;
    for (const auto& [minute, count] : one.minutes)
      if (minute > minute_at(now) - kMinutes) group.count += count;
    if (group.count > 0) recent.push_back(std::move(group));
  }
  return recent;
}

}  // namespace covey
