// SendDeadline: a limit of time for code that blocks on a thread of its own and has no Clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/core/human.h"
#include "base/core/result.h"

namespace covey {

class SendDeadline {
 public:
  explicit SendDeadline(int64_t span_ms) : span_ms_(span_ms) {}

  int64_t spent_us() const { return (Steady::now() - start_) / std::chrono::microseconds(1); }
  int left_ms() const { return int(std::max<int64_t>(0, span_ms_ - spent_us() / 1000)); }
  bool passed() const { return left_ms() == 0; }
  // "no answer within 10 s", as kTimeout.
  std::unexpected<Error> missed(const std::string& what) const {
    return fail(ErrorCode::kTimeout, what + " within " + human_span(span_ms_));
  }

 private:
  using Steady = std::chrono::steady_clock;
  Steady::time_point start_ = Steady::now();
  int64_t span_ms_;
};

}  // namespace covey
