// BlockDebts: every replica that stores a block owes it to the others until it hears that all have
// it. The debt is a row beside the block's place, so a crash loses both or neither. What stays owed
// is delivered by any node that has the block: it asks the others and sends what they lack.
// A writer that has left a slow line out has the block forwarded at once.
// Nothing is owed to an arbiter.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "store/block/block_messages.h"
#include "store/block/block_transfer.h"
#include "store/block/segment_store.h"
#include "store/meta/kv.h"
#include "store/meta/range_scan.h"
#include "store/quorum/replicas.h"

namespace covey {

class BlockDebts {
 public:
  BlockDebts(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, const Topology& topology,
             SegmentStore& segments, BlockTransfer& transfer);

  // Stores a copy that is owed to the other replicas. Errors: those of SegmentStore::put.
  // A pending refusal of the version rejects a client's block (kStale), but not a copy of one that
  // exists: its holder may be waiting to drop it, and the refusal may never be resolved.
  Task<Status> put_here(BlockMessage message, Blob payload, bool is_copy = false);
  // After a crash nobody knows whether the other copies of the block exist.
  void recovered(BlockKey key);
  // All replicas have the blocks that a kSettled message names.
  void settled(const BlockMessage& message);

  // Delivers the block now, and then tells the others that it is settled. `for_node` has asked for
  // it. False: too much waits already, so the block stays an ordinary debt.
  bool forward(BlockKey key, uint32_t bytes, const NodeId& for_node);
  // The block's copies are on their way. The job helps only if they take long.
  void postpone(const BlockKey& key);
  // Tells all data nodes of the partition, and this node, that they all have the block.
  void announce_settled(const BlockKey& key, const Replicas& replicas);

  // Looks after the debts that are old enough.
  Job job();
  uint64_t count() const { return count_ + to_forward_.size() + forwards_; }
  Level young() const;

 private:
  struct Forward {
    BlockKey key;
    uint32_t bytes = 0;
  };
  // What the deliveries of one page have learned about the other replicas.
  struct Round {
    std::set<NodeId> away;  // did not answer, and are not asked again
    uint32_t epoch = 0;     // of `covered`
    std::map<BlockId, std::set<NodeId>> covered;
    uint64_t paid = 0;
  };
  // `scan` and `round` outlive the tasks.
  Task<Result<std::vector<BlockKey>>> next_page(RangeScan& scan);
  Task<Status> settle_all();
  Task<void> settle_batch(PartitionId home, std::vector<BlockId> ids, Round& round);
  Task<void> settle(BlockKey key, Round& round, bool announce);
  void start_forwarding();
  Task<void> forward_one(Forward one);
  void pay(const BlockKey& key);

  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  Peers& peers_;
  const Topology& topology_;
  SegmentStore& segments_;
  BlockTransfer& transfer_;
  // By hash: until when another node, or forward(), may still settle a block.
  std::unordered_map<uint64_t, TimePoint> young_;
  std::deque<Forward> to_forward_;
  size_t forwards_ = 0;  // under way
  size_t forward_bytes_ = 0, waiting_bytes_ = 0;
  size_t forwarded_bytes_ = 0;  // lately: each round halves it
  uint64_t count_ = 0;          // in the last round
};

}  // namespace covey
