// Jobs: runs the background work of a node (scrub, repairs, reclaiming and others) in passes.
//
// A component describes its work in a Job. Jobs waits between the passes, starts a pass early on
// request, ends all passes with their scope, and keeps the figures for `covey status --jobs`. A
// pass that failed is repeated after the usual pause.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/async/scope.h"
#include "base/async/task.h"
#include "base/core/result.h"

namespace covey {

struct JobProgress {
  std::string doing;  // for people: the current work, or what is left to do; may be empty
  uint64_t done = 0, total = 0;   // of this pass, in bytes; total 0: not known
  uint64_t bytes_per_second = 0;  // the highest speed; 0: not limited
  bool paused = false;            // an operator has paused the job
};

struct Job {
  std::string name;  // one or two words with dashes; fixed, since dashboards use it
  // One pass. `scope` is the scope of start(): a long pass ends soon after that scope was asked to
  // stop. Everything that the pass uses outlives the scope.
  std::function<Task<Status>(Scope& scope)> pass;
  // The time from the end of a pass to the next pass, or to the next call of due().
  std::function<Duration()> pause;
  // Whether a pass has anything to do; empty: always.
  std::function<bool()> due;
  std::function<JobProgress()> progress;
  // Called after the last pass: ends what the passes have left running.
  std::function<Task<void>()> finish;
  Duration first_after{0};  // from start() to the first pass
  bool warns = false;       // a failure is logged as a warning: an operator should look at it
};

// A pause that is always the same.
std::function<Duration()> every(Duration pause);
// For a pass whose result nobody needs.
template <class T>
Task<Status> outcome_of(Task<Result<T>> task) {
  Result<T> done = co_await std::move(task);
  if (!done) co_return std::unexpected<Error>(std::move(done).error());
  co_return Status();
}

class Jobs {
 public:
  explicit Jobs(Clock& clock) : clock_(clock) {}
  // REQUIRES: the scopes that jobs were started in are joined.
  ~Jobs() = default;

  struct View {
    std::string name;
    JobProgress progress;
    bool running = false;
    Duration pause{0};      // after the last pass
    uint64_t passes = 0;    // passes that have ended since the start, including failed ones
    uint64_t failures = 0;  // passes that failed
    WallTime began, ended;  // began: the current or last pass; ended: the last pass; 0: never
    Duration took{0};       // the length of the last pass
    std::string error;      // of the last pass; empty: it went well
  };
  class Running {
   public:
    // Starts the next pass now, or as soon as the current pass has ended.
    void wake() { woken_.set(); }

   private:
    friend class Jobs;
    Job job_;
    View view_;
    Event woken_;
  };

  // Runs the job until the scope stops. The result lives as long as this object.
  Running& start(Scope& scope, Job job);
  // In the order in which they were started.
  std::vector<View> list() const;

 private:
  Task<void> run(Scope& scope, Running& running);
  Task<void> pass(Scope& scope, Running& running);
  Task<void> wait(Running& running, Duration pause);
  Task<void> wake_at_stop(Scope& scope, Running& running);

  Clock& clock_;
  std::vector<std::unique_ptr<Running>> all_;
};

}  // namespace covey
