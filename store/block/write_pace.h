// WritePace: how many bytes of blocks this node's clients have written in the last day. It tells
// how long an arbiter's disk would last.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>

#include "base/async/clock.h"

namespace covey {

class WritePace {
 public:
  explicit WritePace(TimePoint start) : start_(start) {}

  void add(TimePoint now, uint64_t bytes) {
    hours_[hour_of(now)] += bytes;
    hours_.erase(hours_.begin(), hours_.lower_bound(hour_of(now) - kHours));
  }

  // The mean. A node that has run for less than an hour counts a whole one.
  uint64_t bytes_per_hour(TimePoint now) const {
    const int64_t first = std::max<int64_t>(hour_of(now) - kHours, 0);
    uint64_t bytes = 0;
    for (auto hour = hours_.lower_bound(first); hour != hours_.end(); ++hour) bytes += hour->second;
    const std::chrono::duration<double, std::ratio<3600>> span =
        now - start_ - std::chrono::hours(first);
    return static_cast<uint64_t>(static_cast<double>(bytes) / std::max(span.count(), 1.0));
  }

 private:
  static constexpr int64_t kHours = 24;
  int64_t hour_of(TimePoint now) const { return (now - start_) / std::chrono::hours(1); }

  TimePoint start_;
  std::map<int64_t, uint64_t> hours_;
};

}  // namespace covey
