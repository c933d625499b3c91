// StripeRestorer: gets a block of a coded version, wherever it is. It asks the replicas which
// blocks of the stripe they have, and computes the block from enough of them.
//
// Loop thread only.
#pragma once

#include <map>

#include "store/block/block_transfer.h"
#include "store/block/coverage.h"

namespace covey {

class StripeRestorer {
 public:
  StripeRestorer(Runtime runtime, Scope& scope, const Topology& topology, SegmentStore& segments,
                 const Coverage& coverage, BlockTransfer& transfer)
      : runtime_(runtime),
        scope_(scope),
        topology_(topology),
        segments_(segments),
        coverage_(coverage),
        transfer_(transfer) {}

  // From other blocks of its stripe. Errors: kNotFound (all replicas together have too few of
  // them), kUnavailable, kCorrupt.
  Task<Result<FetchedBlock>> compute(BlockKey key, TimePoint deadline,
                                     Urgency urgency = kInBackground) {
    return restore({key, false, deadline, urgency});
  }
  // A copy if a replica has one, or else as compute().
  Task<Result<FetchedBlock>> obtain(BlockKey key, TimePoint deadline) {
    return restore({key, true, deadline, kInBackground});
  }
  // Those of them that no replica has, and that cannot be computed; in order. No block travels.
  // Errors: those of Peers::call (a replica does not answer).
  Task<Result<std::vector<BlockId>>> lost_of(PartitionId home, std::vector<BlockId> ids,
                                             TimePoint deadline);
  // Those of them whose version a replica has refused for good, so that no node needs its blocks.
  // REQUIRES: at most kBlockIdsMax ids.
  Task<std::vector<BlockId>> given_back_of(PartitionId home, std::vector<BlockId> ids,
                                           TimePoint deadline);
  Task<bool> is_given_back(BlockKey key, TimePoint deadline);
  // What a node that was replaced has is not waited for, though it is asked: or a block that nobody
  // else has would keep its heir from the layout for ever.
  bool may_come_back(PartitionId home, const NodeId& node) const;

 private:
  struct Search {
    BlockKey key;
    bool takes_copy = false;  // of the block itself
    TimePoint deadline;
    Urgency urgency;
    std::map<BlockId, std::vector<NodeId>> sources = {};  // of the blocks that are not fetched yet
    std::map<BlockId, Blob> fetched = {};
    BlockOwner owner = {};
    bool unsure = false;    // a replica that has not answered may have more
    bool outdated = false;  // a replica no longer had a block that it had named

    bool has(const BlockId& id) const { return fetched.contains(id) || sources.contains(id); }
    // The blocks to fetch. Empty: too few are known.
    std::vector<BlockId> inputs() const;
  };
  Task<Result<FetchedBlock>> restore(Search search);
  Task<bool> fetch_from_columns(Search& search);
  Task<Status> collect(Search& search);
  Task<bool> fetch_inputs(Search& search);
  Task<Result<FetchedBlock>> fetch_from(NodeId node, BlockKey key, TimePoint deadline,
                                        Urgency urgency);
  Task<Result<std::vector<BlockId>>> nowhere(PartitionId home, std::vector<BlockId> ids,
                                             TimePoint deadline);

  Runtime runtime_;
  Scope& scope_;
  const Topology& topology_;
  SegmentStore& segments_;
  const Coverage& coverage_;
  BlockTransfer& transfer_;
};

}  // namespace covey
