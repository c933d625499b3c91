// Time. Every component is given a Clock, so that a simulation can control the time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "base/async/task.h"

namespace covey {

using Duration = std::chrono::nanoseconds;
// Monotonic time from an arbitrary zero, for deadlines and timeouts.
struct TimePoint {
  int64_t ns = 0;
  auto operator<=>(const TimePoint&) const = default;
  TimePoint operator+(Duration d) const { return {ns + d.count()}; }
  TimePoint operator-(Duration d) const { return {ns - d.count()}; }
  Duration operator-(TimePoint other) const { return Duration(ns - other.ns); }
};
inline constexpr TimePoint kNoDeadline{INT64_MAX};
// Milliseconds since 1970 by this node's wall clock. It may be wrong and may jump: it stamps
// Last-Modified, judges SigV4 dates and starts hybrid clocks; it never decides an order in a strong
// bucket.
struct WallTime {
  int64_t ms = 0;
  auto operator<=>(const WallTime&) const = default;
};

// A span in whole milliseconds; a fraction is cut off.
inline int64_t ms_of(Duration d) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
}

using TimerId = uint64_t;  // 0 is never a timer

class Clock {
 public:
  virtual ~Clock() = default;
  virtual TimePoint now() const = 0;
  virtual WallTime wall_now() const = 0;
  // Like now(), from another zero, but it goes on while the machine is suspended.
  virtual TimePoint since_boot() const { return now(); }
  // Runs `fn` on the loop at `at` or soon after, unless cancelled before. Loop thread only.
  virtual TimerId schedule(TimePoint at, std::function<void()> fn) = 0;
  // Nothing happens if the timer has run already. Loop thread only.
  virtual void cancel(TimerId timer) = 0;

  TimePoint after(Duration d) const { return now() + d; }
  // Resumes after `d`. Prefer Scope::sleep where a shutdown must not wait for it.
  Task<void> sleep(Duration d);
};

}  // namespace covey
