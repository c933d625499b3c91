// ErasurePace: the job rests as long as it has worked, so a slow or busy disk sets its own pace and
// keeps half of its time for clients.
#pragma once

#include "base/async/runtime.h"
#include "store/erasure/classes.h"

namespace covey {

class ErasurePace {
 public:
  ErasurePace(Clock& clock, Scope& scope, const StorageClasses& classes)
      : clock_(clock), scope_(scope), classes_(classes) {}

  void begin() { since_ = clock_.now(); }
  // After each block. Errors: kCancelled (the node stops, or the job is paused).
  Task<Status> rest() {
    const Duration worked = clock_.now() - since_;
    if (worked >= kWorkMin) {
      (void)co_await scope_.sleep(clock_, std::min(worked, kRestMax));
      begin();
    }
    if (scope_.stop_requested() || classes_.is_paused()) co_return fail(ErrorCode::kCancelled);
    co_return Status();
  }

 private:
  static constexpr Duration kWorkMin = std::chrono::milliseconds(50);
  static constexpr Duration kRestMax = std::chrono::seconds(2);

  Clock& clock_;
  Scope& scope_;
  const StorageClasses& classes_;
  TimePoint since_;
};

}  // namespace covey
