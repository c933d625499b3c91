// ImportPacer: how fast the background work of an import goes. It keeps to the operator's bandwidth
// and hours, and rests so that applications hardly notice it. A switch is never slowed down.
//
// Loop thread only.
#pragma once

#include <cstddef>

#include "base/async/runtime.h"
#include "base/async/work_budget.h"
#include "features/import/core/settings.h"
#include "proto/import.pb.h"

namespace covey {

class ImportPacer {
 public:
  // Everything outlives it. `scope` ends its rests.
  ImportPacer(Runtime runtime, Scope& scope, const ImportSettings& settings)
      : budget(runtime.clock, &scope, kGentle),
        clock_(runtime.clock),
        scope_(scope),
        settings_(settings) {}

  // Call it every second or so.
  void follow(const rows::ImportRow& import);
  void stop() { budget.set_open(false); }

  // The operator has paused the import, or its hours are over.
  bool is_resting() const { return resting_; }
  // Operators or applications wait for the names. No body is begun meanwhile.
  bool urgent = false;

  size_t keys_at_once() const;
  size_t bodies_at_once() const;
  // After work that has begun at `began`, and has read so many bytes.
  Task<void> rest(TimePoint began, uint64_t bytes = 0);
  // Closed while the import rests.
  WorkBudget budget;

 private:
  // A gentle import works for a quarter of the time.
  static constexpr WorkLimits kGentle{.rest_per_work = 3, .rest_max = std::chrono::seconds(2)};

  Clock& clock_;
  Scope& scope_;
  const ImportSettings& settings_;
  bool resting_ = false, fast_ = false;
};

}  // namespace covey
