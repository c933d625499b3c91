// Cohort scheduling: concurrent requests pass through one stage of the code before any of them
// enters the next. A request executes ten times more code than the processor's instruction cache
// holds, so requests that run one after another each load all of it again.
#pragma once

#include <coroutine>
#include <cstddef>
#include <vector>

namespace covey {

// The data of a larger group would no longer fit into the processor's cache.
inline constexpr size_t kCohortGroupMax = 16;

// Collects the coroutines of this thread that reach next_stage() during its lifetime.
class Cohort {
 public:
  Cohort();
  // Runs them, stage by stage, until each has finished or waits for something else.
  ~Cohort();
  Cohort(const Cohort&) = delete;
  Cohort& operator=(const Cohort&) = delete;

  bool empty() const { return arrived_.empty(); }

  struct Awaiter : std::suspend_always {
    static bool await_suspend(std::coroutine_handle<> coroutine);
  };

 private:
  Cohort* outer_;
  std::vector<std::coroutine_handle<>> arrived_;
};

// Ends a stage. Other coroutines may run meanwhile, but the caller continues within the same turn
// of the loop. Without a Cohort it does not suspend. Never put it between a check for capacity
// and the use of that capacity: the whole cohort would pass the check.
inline Cohort::Awaiter next_stage() { return {}; }

}  // namespace covey
