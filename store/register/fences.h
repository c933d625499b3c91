// Fences: every replica of a partition hears that a bucket has changed (docs/internals/protocol.md,
// "Fences").
#pragma once

#include "store/register/calls.h"

namespace covey {

inline constexpr size_t kFencesOwedMax = 1024;  // changes of which some replica has not heard

class Fences {
 public:
  // Both outlive it; `scope` joins who tells the rest.
  Fences(ReplicaCalls& calls, Scope& scope) : calls_(calls), scope_(scope) {}

  // Registers::fence. Done once a quorum has it. Who has not answered is told again for an hour,
  // also after an error: a holder that missed it would take a row that nobody else takes, and its
  // client would get a 503.
  Task<Status> raise(PartitionId partition, Fence fence, TimePoint deadline);
  size_t owed() const { return owed_; }

 private:
  Task<void> tell_rest(Replies replies, ReplicasRef at, FenceRequest request);

  ReplicaCalls& calls_;
  Scope& scope_;
  size_t owed_ = 0;
};

}  // namespace covey
