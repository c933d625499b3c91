// ColdReads: Kv::load. It runs look-ups in a mode in which they fail instead of waiting for the
// disk, has the target read what they missed on other threads, and runs them again.
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/async/memory.h"
#include "base/async/runtime.h"
#include "store/meta/fold_target.h"
#include "store/meta/open_kv.h"

namespace covey {

// A disk answers several reads faster than one after the other.
inline constexpr size_t kColdReadsAtOnce = 8;

class ColdReads {
 public:
  // Everything outlives it. `scope` joins the reads.
  ColdReads(const KvOptions& options, Runtime runtime, Scope& scope, FoldTarget& target)
      : options_(options),
        clock_(runtime.clock),
        scope_(scope),
        target_(target),
        turns_(runtime.loop, runtime.clock, kColdReadsAtOnce) {}

  // As Kv::load.
  Task<bool> load(std::function<void()> look_ups, TimePoint deadline);
  // Runs them once.
  std::vector<ColdRow> missed_by(const std::function<void()>& look_ups);

 private:
  Task<void> read(std::vector<ColdRow> rows, MemoryLease turn, std::shared_ptr<Event> done);

  const KvOptions& options_;
  Clock& clock_;
  Scope& scope_;
  FoldTarget& target_;
  MemoryShare turns_;  // a semaphore with deadlines
};

}  // namespace covey
