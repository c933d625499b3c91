// RepairQueue: blocks that this node should have and of which it has no good copy, because a read
// or the scrub found it bad, or it was not there. They are fetched at once, and again until they
// come, or until no replica has them and one has refused them for good. The queue survives a
// restart; what it loses in a crash the scrub finds again.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/block/block_fetcher.h"
#include "store/block/segment_store.h"
#include "store/block/stripe_restorer.h"
#include "store/meta/kv.h"

namespace covey {

class RepairQueue {
 public:
  RepairQueue(Runtime runtime, Scope& scope, Kv& kv, const Topology& topology,
              SegmentStore& segments, const Coverage& coverage, BlockTransfer& transfer,
              BlockFetcher& fetcher, StripeRestorer& restorer);

  // This node should have the block and has no good copy: it will be fetched, soon and until it
  // comes. Of a coded version, the block is fetched that makes this node covered.
  void add(const BlockKey& key);
  // Those of a partition that are still to be repaired. Errors: kCorrupt, kIo.
  Result<std::vector<BlockKey>> waiting(PartitionId home) const;
  // The same through Kv::read.
  Task<Result<std::vector<BlockKey>>> read_waiting(PartitionId home) const {
    return kv_.read([this, home] { return waiting(home); });
  }
  // nullopt: it is not in the queue. Errors: kCorrupt, kIo.
  Result<std::optional<WallTime>> wanted_since(const BlockKey& key) const;
  // These are of no use to anybody: no replica has them and no row names them.
  void give_up(const std::vector<BlockKey>& keys);
  // Told of blocks that this node should have and that no replica has a good copy of, and since
  // when this one has looked for them; again and again.
  std::function<void(const BlockKey& key, WallTime since)> on_lost;

  Job job();
  uint64_t size() const { return size_; }
  uint64_t repaired() const { return repaired_; }  // since the start

 private:
  struct Search {
    std::vector<NodeId> nodes;
    size_t lacking = 0, damaged = 0, refusing = 0;  // among them
    std::optional<NodeId> source;
  };
  Task<Status> repair_round();
  Task<Status> repair_one(BlockKey key);
  bool is_needed(const BlockKey& key);
  // `search` outlives the task.
  Task<Result<FetchedBlock>> find_copy(BlockKey key, Search& search);

  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  const Topology& topology_;
  SegmentStore& segments_;
  const Coverage& coverage_;
  BlockTransfer& transfer_;
  BlockFetcher& fetcher_;
  StripeRestorer& restorer_;
  BlockKey cursor_;
  uint64_t size_ = 0, repaired_ = 0;
  bool fresh_ = false;  // there are new ones
  TimePoint all_at_;    // when all are tried again
};

}  // namespace covey
