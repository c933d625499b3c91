// BlockReads: reads a block: the local copy, else the nearest, asking the next one when an answer
// is late (read_times.h).
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/block/block_messages.h"
#include "store/block/block_transfer.h"
#include "store/block/blocks.h"
#include "store/block/read_times.h"
#include "store/block/repair_queue.h"
#include "store/block/segment_store.h"

namespace covey {

class BlockReads {
 public:
  BlockReads(Runtime runtime, Scope& scope, Peers& peers, const Topology& topology,
             SegmentStore& segments, BlockTransfer& transfer, RepairQueue& repairs);

  // As the functions of Blocks with these names.
  Task<Result<Blob>> get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                         TimePoint deadline, CheckedBy by);
  Task<bool> lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline);
  uint32_t read_step(PartitionId home) const;

 private:
  Task<Result<Blob>> read_elsewhere(PartitionId home, BlockMessage message, bool ours,
                                    TimePoint deadline);
  Task<Result<Blob>> read_at(NodeId node, BlockMessage message, TimePoint deadline);
  Duration late_after(const std::vector<NodeId>& nodes, size_t asked, uint32_t bytes) const;

  Runtime runtime_;
  Scope& scope_;
  Peers& peers_;
  const Topology& topology_;
  SegmentStore& segments_;
  BlockTransfer& transfer_;
  RepairQueue& repairs_;
  ReadTimes times_;
};

}  // namespace covey
