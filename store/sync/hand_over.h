// HandOver: letting go of blocks. What an arbiter, or a node that leaves a partition, asks of the
// data nodes, and what one that stays alone makes sure of before.
//
// Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/async/jobs.h"
#include "store/block/block_service.h"
#include "store/quorum/replicas.h"

namespace covey {

class HandOver {
 public:
  // Everything outlives it.
  HandOver(Runtime runtime, const Topology& topology, BlockService& blocks)
      : runtime_(runtime), topology_(topology), blocks_(blocks) {}

  // As BlockRepair::purge.
  Task<Status> purge(PartitionId partition, TimePoint deadline);
  // Gives an arbiter's blocks to the data nodes, and drops them.
  Job arbiter_job();
  // Reads all blocks of the partition, if this node is to keep it alone. Call it again: it goes on
  // where it was. Errors: kStale (the layout changed), kTimeout, kCorrupt, kIo.
  Task<Status> verify_if_alone(PartitionId partition, TimePoint deadline);

 private:
  struct Verified {  // of the partition's blocks here
    uint32_t epoch = 0;
    std::optional<BlockId> last;
    bool whole = false;
  };
  Task<Status> empty_arbiter(Scope& scope);
  std::vector<NodeId> takers(const Replicas& at) const;
  Task<Status> give(PartitionId partition, std::vector<BlockId> ids, NodeId node,
                    TimePoint deadline);
  Task<Status> give_sampled(PartitionId partition, std::vector<BlockId> ids, NodeId node,
                            TimePoint deadline);
  Task<std::vector<BlockId>> still_needed(PartitionId partition, std::vector<BlockId> ids,
                                          std::vector<Holding> held);
  Task<Status> check_missing(PartitionId partition, Replicas at, TimePoint deadline);
  Task<Status> give_verified(PartitionId partition, std::vector<BlockId> ids, NodeId node);

  Runtime runtime_;
  const Topology& topology_;
  BlockService& blocks_;
  std::map<PartitionId, Verified> verified_, missing_checked_;
  uint64_t arbiter_bytes_ = 0;  // at the last look
};

}  // namespace covey
