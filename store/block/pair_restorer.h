// PairRestorer: gets a block of a coded version, wherever it is. If no replica has the block, it is
// computed from the two others of its pair.
//
// Loop thread only.
#pragma once

#include "store/block/block_transfer.h"
#include "store/block/coverage.h"

namespace covey {

class PairRestorer {
 public:
  PairRestorer(Runtime runtime, const Topology& topology, SegmentStore& segments,
               const Coverage& coverage, BlockTransfer& transfer)
      : runtime_(runtime),
        topology_(topology),
        segments_(segments),
        coverage_(coverage),
        transfer_(transfer) {}

  // From the two other blocks of the pair. Errors: kNotFound (every replica says that it lacks one
  // of them), kUnavailable, kCorrupt.
  Task<Result<FetchedBlock>> compute(BlockKey key, TimePoint deadline,
                                     Urgency urgency = kInBackground);
  // A copy from a replica that is up, or else as compute().
  Task<Result<FetchedBlock>> obtain(BlockKey key, TimePoint deadline);
  // Those of them that no replica has, and that cannot be computed; in order. No block travels.
  // Errors: those of Peers::call (a replica does not answer).
  Task<Result<std::vector<BlockId>>> lost_of(PartitionId home, std::vector<BlockId> ids,
                                             TimePoint deadline);
  // Whether a replica has refused the version for good, so that nobody needs its blocks.
  Task<bool> is_given_back(BlockKey key, TimePoint deadline);
  // What a node that was replaced has is not waited for, though it is asked: or a block that nobody
  // else has would keep its heir from the layout for ever.
  bool may_come_back(PartitionId home, const NodeId& node) const;

 private:
  Task<Result<std::vector<BlockId>>> nowhere(PartitionId home, std::vector<BlockId> ids,
                                             TimePoint deadline);
  Task<Result<FetchedBlock>> find(BlockKey key, bool only_live, TimePoint deadline,
                                  Urgency urgency = kInBackground);

  Runtime runtime_;
  const Topology& topology_;
  SegmentStore& segments_;
  const Coverage& coverage_;
  BlockTransfer& transfer_;
};

}  // namespace covey
