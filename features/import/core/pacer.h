// ImportPacer: how fast the background work of an import goes. It keeps to the operator's bandwidth
// and hours, and rests so that applications hardly notice it. A switch is never slowed down.
//
// Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "base/async/scope.h"
#include "features/import/core/settings.h"
#include "features/replication/core/throttle.h"
#include "proto/import.pb.h"

namespace covey {

class ImportPacer {
 public:
  // Everything outlives it. `scope` ends its rests.
  ImportPacer(Runtime runtime, Scope& scope, const ImportSettings& settings)
      : runtime_(runtime), scope_(scope), settings_(settings), throttle_(runtime) {}

  // Call it every second or so.
  void follow(const rows::ImportRow& import);
  void stop() { throttle_.set_open(false); }

  // The operator has paused the import, or its hours are over.
  bool is_resting() const { return resting_; }
  // Operators or applications wait for the names. No body is begun meanwhile.
  bool urgent = false;

  size_t keys_at_once() const;
  size_t bodies_at_once() const;
  // After work that has begun at `began`, and has read so many bytes.
  Task<void> rest(TimePoint began, uint64_t bytes = 0);
  // The same bytes at the pace. Errors of next(): kCancelled (the import rests), those of `stream`.
  std::unique_ptr<BodyReader> paced(std::unique_ptr<BodyReader> stream,
                                    std::function<void(size_t bytes)> count,
                                    TimePoint& worked_from);

 private:
  class RestingStream;

  Runtime runtime_;
  Scope& scope_;
  const ImportSettings& settings_;
  Throttle throttle_;
  bool resting_ = false, fast_ = false;
};

// Runs `work` for each number below `count`, so many at once. No more is begun after an error,
// which is the result. `work` returns a coroutine, and is none itself.
Task<Status> for_each_at_once(Loop& loop, size_t count, size_t at_once,
                              std::function<Task<Status>(size_t)> work);

}  // namespace covey
