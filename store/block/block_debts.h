// BlockDebts: every replica that stores a block owes it to the others until it hears that all have
// it. The debt is a row beside the block's place, so a crash loses both or neither. What stays owed
// is delivered by any node that has the block: it asks the others and sends what they lack.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <unordered_map>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "store/block/block_messages.h"
#include "store/block/block_transfer.h"
#include "store/block/segment_store.h"
#include "store/meta/kv.h"

namespace covey {

class BlockDebts {
 public:
  BlockDebts(Runtime runtime, Scope& scope, Kv& kv, const Topology& topology,
             SegmentStore& segments, BlockTransfer& transfer);

  // Stores a copy that is owed to the other replicas. Errors: those of SegmentStore::put.
  Task<Status> put_here(BlockMessage message, Blob payload);
  // After a crash nobody knows whether the other copies of the block exist.
  void recovered(BlockKey key);
  // All replicas have the blocks that a kSettled message names.
  void settled(const BlockMessage& message);

  // Looks after the debts that are old enough.
  Job job();
  uint64_t count() const { return count_; }
  Level young() const;

 private:
  Task<Result<size_t>> settle_all();
  Task<Result<bool>> settle(BlockKey key, std::shared_ptr<std::set<NodeId>> away);
  void pay(const BlockKey& key);

  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  const Topology& topology_;
  SegmentStore& segments_;
  BlockTransfer& transfer_;
  // Hash of blocks whose writer may still settle them.
  std::unordered_map<uint64_t, TimePoint> young_;
  BlockKey cursor_;
  uint64_t count_ = 0;  // in the last round
};

}  // namespace covey
