#include "base/async/work_budget.h"

#include <algorithm>

namespace covey {

// Reserves the time that the bytes take, and returns its start.
TimePoint WorkBudget::book(TimePoint from, uint64_t bytes) {
  constexpr Duration kCatchUpMax = std::chrono::milliseconds(50);  // timers are late
  if (limits.bytes_per_second == 0) return free_at_ = from;
  const TimePoint start = std::max(free_at_, from - kCatchUpMax);
  free_at_ = start + std::chrono::microseconds(bytes * 1'000'000 / limits.bytes_per_second);
  return start;
}

Status WorkBudget::check_open() const {
  if (is_open() && !(scope_ && scope_->stop_requested())) return {};
  return fail(ErrorCode::kCancelled, "background work is paused or stopped");
}

Task<Status> WorkBudget::rest_after(Duration worked, uint64_t bytes) {
  owed_ += disks_ ? disks_->charge(work_, worked, clock_.now())
                  : std::chrono::duration_cast<Duration>(worked * limits.rest_per_work);
  Duration pause = std::clamp(owed_, limits.rest_min, limits.rest_max);
  if (bytes > 0) {
    book(clock_.now() - worked, bytes);
    pause = std::max(pause, free_at_ - clock_.now());
  }
  if (pause > limits.gather) {
    owed_ = Duration::zero();
    if (scope_)
      (void)co_await scope_->sleep(clock_, pause);
    else
      co_await clock_.sleep(pause);
  }
  begin();
  co_return check_open();
}

Task<Status> WorkBudget::take(uint64_t bytes) {
  const TimePoint start = book(clock_.now(), bytes);
  while (is_open() && clock_.now() < start) {
    const bool closed = co_await closed_.wait_until(clock_, start);
    if (closed) co_await clock_.sleep(Duration::zero());  // the caller of set_open() finishes first
  }
  co_return check_open();
}

}  // namespace covey
