// BlockReads: reads a block: the local copy, else the nearest, asking the next one when an answer
// is late (read_times.h). A block of a coded version is computed when its keeper does not give it.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/block/block_messages.h"
#include "store/block/block_transfer.h"
#include "store/block/blocks.h"
#include "store/block/read_times.h"
#include "store/block/repair_queue.h"
#include "store/block/segment_store.h"
#include "store/quorum/gather.h"

namespace covey {

class BlockReads {
 public:
  BlockReads(Runtime runtime, Scope& scope, const Topology& topology, SegmentStore& segments,
             const Coverage& coverage, BlockTransfer& transfer, StripeRestorer& restorer,
             RepairQueue& repairs);

  // As the functions of Blocks with these names.
  Task<Result<Blob>> get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                         TimePoint deadline, CheckedBy by, bool sealed);
  // A whole block from the other nodes, for the cache. Errors: as get().
  Task<Result<Blob>> fetch(BlockKey key, TimePoint deadline, bool sealed);
  Task<bool> lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline);
  uint32_t read_step(PartitionId home, BlockId id) const;

 private:
  Task<Result<Blob>> read_elsewhere(PartitionId home, BlockMessage message, bool ours,
                                    TimePoint deadline);
  Task<Result<Blob>> read_at(NodeId node, BlockMessage message, Gather<Result<Blob>> reads,
                             TimePoint deadline);
  bool is_moving(const std::vector<NodeId>& sources, BlockKey key) const;
  void add_computing(std::vector<NodeId>& sources, size_t asked) const;
  Task<Result<Blob>> compute(BlockMessage message, Gather<Result<Blob>> reads, TimePoint deadline);
  Task<bool> is_worth_waiting(std::vector<NodeId> silent, BlockKey key, bool ours);
  Duration late_after(const std::vector<NodeId>& nodes, size_t asked, uint32_t bytes) const;

  Runtime runtime_;
  Scope& scope_;
  const Topology& topology_;
  SegmentStore& segments_;
  const Coverage& coverage_;
  BlockTransfer& transfer_;
  StripeRestorer& restorer_;
  RepairQueue& repairs_;
  ReadTimes times_;
  Semaphore computing_{8};  // each holds up to four blocks, beside the memory for reads
};

}  // namespace covey
