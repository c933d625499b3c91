#include "admin/last_hour.h"

#include "logs/recent_errors.h"

namespace covey {

static int64_t wall_minute(WallTime time) { return time.ms / 60'000; }

LastHour::Counts LastHour::totals_of(const RequestCounters& counters) {
  Counts totals;
  for (const RequestCounters::One& one : counters.all())
    for (const auto& [status, count] : one.counter->statuses()) {
      totals.requests += count;
      if (is_denial(status)) totals.denied += count;
      if (is_failure(status)) totals.failed += count;
    }
  return totals;
}

void LastHour::sample(const Counts& totals, WallTime now) {
  const int64_t minute = wall_minute(now);
  // Minutes in the future remain after the clock was set back.
  std::erase_if(minutes_, [minute](const auto& one) {
    return one.first <= minute - kMinutes || one.first > minute + 1;
  });
  Counts& counts = minutes_[minute];
  counts.requests += totals.requests - totals_.requests;
  counts.denied += totals.denied - totals_.denied;
  counts.failed += totals.failed - totals_.failed;
  totals_ = totals;
}

api::RequestsByMinute LastHour::until(WallTime now) const {
  api::RequestsByMinute hour;
  for (int64_t age = kMinutes - 1; age >= 0; --age) {
    const auto known = minutes_.find(wall_minute(now) - age);
    const Counts counts = known == minutes_.end() ? Counts() : known->second;
    hour.requests.push_back(counts.requests);
    hour.denied.push_back(counts.denied);
    hour.failed.push_back(counts.failed);
  }
  return hour;
}

}  // namespace covey
