// Breaker: whether a subscriber is in trouble, and when it may be probed again. The pauses grow.
#pragma once

#include <string>

#include "base/async/backoff.h"
#include "base/async/runtime.h"

namespace covey {

class Breaker {
 public:
  explicit Breaker(Runtime runtime) : runtime_(runtime) {}

  // The last try has failed: only one small try at a time is allowed.
  bool is_open() const { return in_a_row_ > 0; }
  TimePoint not_before() const { return not_before_; }
  void probe_now() { not_before_ = TimePoint(); }

  void worked() { in_a_row_ = 0, error_.clear(); }
  void failed(const std::string& why) {
    constexpr Backoff kProbes{std::chrono::milliseconds(250), std::chrono::seconds(30)};
    if (in_a_row_ == 0) failing_since_ = runtime_.clock.wall_now();
    const Duration pause = kProbes.pause(in_a_row_);
    // The nodes of a cluster do not all come back at the same moment.
    const auto early = runtime_.rng.below(static_cast<uint64_t>(pause.count() / 4));
    not_before_ = runtime_.clock.after(pause - Duration(static_cast<int64_t>(early)));
    ++in_a_row_, ++failures_;
    error_ = why.empty() ? "no response" : why;
  }

  uint64_t failures() const { return failures_; }  // since the start
  // While it is open.
  const std::string& error() const { return error_; }
  WallTime failing_since() const { return failing_since_; }

 private:
  Runtime runtime_;
  TimePoint not_before_;
  uint32_t in_a_row_ = 0;
  uint64_t failures_ = 0;
  std::string error_;
  WallTime failing_since_;
};

}  // namespace covey
