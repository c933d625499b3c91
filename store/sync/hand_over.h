// HandOver: letting go of blocks. What a node that leaves a partition asks of those that stay, and
// what one that stays alone makes sure of before.
//
// Loop thread only.
#pragma once

#include <map>
#include <optional>

#include "store/block/block_service.h"

namespace covey {

class HandOver {
 public:
  // Everything outlives it.
  HandOver(Runtime runtime, const Topology& topology, BlockService& blocks)
      : runtime_(runtime), topology_(topology), blocks_(blocks) {}

  // As BlockRepair::purge.
  Task<Status> purge(PartitionId partition, TimePoint deadline);
  // Reads all blocks of the partition, if this node is to keep it alone. Call it again: it goes on
  // where it was. Errors: kStale (the layout changed), kTimeout, kCorrupt, kIo.
  Task<Status> verify_if_alone(PartitionId partition, TimePoint deadline);

 private:
  struct Verified {  // of the partition's blocks here
    uint32_t epoch = 0;
    std::optional<BlockId> last;
    bool whole = false;
  };
  Task<Status> give(PartitionId partition, std::vector<BlockId> ids, NodeId node,
                    TimePoint deadline);

  Runtime runtime_;
  const Topology& topology_;
  BlockService& blocks_;
  std::map<PartitionId, Verified> verified_;
};

}  // namespace covey
