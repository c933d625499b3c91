// WaitingRepairs: which blocks of a partition that are still in the repair queue after a catch-up
// are needed.
//
// Loop thread only.
#pragma once

#include <vector>

#include "base/async/runtime.h"
#include "store/block/block_service.h"
#include "store/meta/kv.h"

namespace covey {

class WaitingRepairs {
 public:
  // Everything outlives it.
  WaitingRepairs(Runtime runtime, Kv& kv, BlockService& blocks, PartitionId partition)
      : runtime_(runtime), kv_(kv), blocks_(blocks), partition_(partition) {}

  // Whether an object may need one that no head here names. Errors: kCorrupt, kIo.
  Result<bool> has_needed(bool one_is_silent, bool objects_are_lost) const;
  // Takes those out of the queue that no row names. REQUIRES: they were in the queue when a
  // catch-up began that every other replica has answered. Errors: kCorrupt, kIo.
  Task<Status> give_up_unneeded(std::vector<BlockKey> waiting);

 private:
  Runtime runtime_;
  Kv& kv_;
  BlockService& blocks_;
  PartitionId partition_;
};

}  // namespace covey
