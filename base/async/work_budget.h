// WorkBudget: the rests and the bandwidth of one background job. The job rests in proportion to the
// time that its steps took, so a slow or busy disk sets its own pace. Loop thread only.
#pragma once

#include "base/async/runtime.h"
#include "base/core/result.h"

namespace covey {

// As rest_min, it gives the loop a turn even after a step that never waited.
inline constexpr Duration kShortestRest = std::chrono::milliseconds(1);

struct WorkLimits {
  double rest_per_work = 0;  // for work that spares another system: 3 leaves it three quarters
  Duration rest_min{0}, rest_max = std::chrono::seconds(10);
  Duration gather{0};             // shorter rests are added up until they are this long
  uint64_t bytes_per_second = 0;  // 0: no limit
};

class WorkBudget {
 public:
  // Both outlive it. A stop of `scope` ends the rests.
  explicit WorkBudget(Clock& clock, Scope* scope = nullptr, WorkLimits initial = {})
      : limits(initial), clock_(clock), scope_(scope), since_(clock.now()), free_at_(since_) {}
  // For work on this node's disks, which gets its share of their DiskBudget.
  WorkBudget(const Runtime& runtime, Work work, Scope* scope = nullptr, WorkLimits initial = {})
      : WorkBudget(runtime.clock, scope, initial) {
    disks_ = &runtime.disk.budget(), work_ = work;
  }

  WorkLimits limits;  // a change counts from the next step

  // Rests after a step. Errors: kCancelled (the budget is closed, or the scope stops).
  Task<Status> rest_after(Duration worked, uint64_t bytes = 0);
  // The same for a single worker, whose step began with the last rest's end or with begin().
  Task<Status> rest(uint64_t bytes = 0) { return rest_after(clock_.now() - since_, bytes); }
  void begin() { since_ = clock_.now(); }
  // For streams: waits until the bytes before these have had their time. Errors: kCancelled.
  Task<Status> take(uint64_t bytes);

  // Closed while the work is paused or outside its hours. Closing ends the waits of take().
  void set_open(bool open) { open ? closed_.reset() : closed_.set(); }
  bool is_open() const { return !closed_.is_set(); }

 private:
  TimePoint book(TimePoint from, uint64_t bytes);
  Status check_open() const;

  Clock& clock_;
  Scope* scope_;
  DiskBudget* disks_ = nullptr;
  Work work_ = Work::kRows;
  TimePoint since_;
  TimePoint free_at_;  // when all bytes so far have had their time
  Duration owed_{0};
  Event closed_;
};

}  // namespace covey
