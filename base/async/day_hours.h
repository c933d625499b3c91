// Hours of the day, in the node's time zone.
#pragma once

#include <cstdint>
#include <ctime>

#include "base/async/clock.h"

namespace covey {

struct DayHours {
  uint32_t from_minute = 0, until_minute = 0;  // equal: all day
  bool operator==(const DayHours&) const = default;

  bool contains(uint32_t minute) const {
    if (from_minute < until_minute) return from_minute <= minute && minute < until_minute;
    return from_minute <= minute || minute < until_minute;
  }
};

// The minute of the day.
inline uint32_t local_minute(WallTime now) {
  const std::time_t seconds = now.ms / 1000;
  std::tm local{};
  localtime_r(&seconds, &local);
  return static_cast<uint32_t>(local.tm_hour * 60 + local.tm_min);
}

}  // namespace covey
