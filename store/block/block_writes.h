// BlockWrites: puts a block on the replicas of its home partition.
//
// A put goes to all replicas at once and is done when a majority has it. A replica that is behind
// (trailing.h) is left out unless it is needed. The rest is a debt (block_debts.h), so the writer
// may die, and either of the first two replicas.
//
// An arbiter gets a block only when a data node is down, late or full.
//
// A block crosses only those slow lines that the majority needs. A node that has it forwards it to
// the other replicas.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/block/block_debts.h"
#include "store/block/block_messages.h"
#include "store/block/block_transfer.h"
#include "store/block/blocks.h"
#include "store/block/segment_store.h"
#include "store/block/trailing.h"
#include "store/block/write_pace.h"
#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"

namespace covey {

class BlockWrites {
 public:
  BlockWrites(Runtime runtime, Scope& scope, MemoryBudget& memory, Peers& peers,
              const Topology& topology, SegmentStore& segments, BlockTransfer& transfer,
              BlockDebts& debts);

  // As Blocks::put; `any`: as Blocks::put_any_copy.
  Task<Status> put(PartitionId home, BlockId id, BlockOwner owner, Blob payload, bool any,
                   TimePoint deadline, PlaceInBody place);
  void abandon(PartitionId home, VersionId version);  // as Blocks::abandon
  bool is_paced(PartitionId home) const;
  // Copies whose writers have gone on.
  const TrailingCopies& trailing() const { return trailing_; }
  const WritePace& pace() const { return pace_; }

 private:
  // Of the copies that a node took from here.
  struct CopiesTaken {
    TimePoint at;    // when it last did
    TimePoint left;  // when the youngest of them left
  };
  // The turns of the copies on their way to a node, by when they left and by their number.
  using Turns = std::map<std::pair<TimePoint, uint64_t>, MemoryLease>;
  // One block on its way to its replicas.
  struct Delivery {
    Gather<Status> copies;
    TimePoint began;
    std::map<NodeId, MemoryShare::Waiter*> queued;  // of the silent ones: not yet sent
    std::map<NodeId, TimePoint> left_at;            // of those that were sent
    bool any = false;                               // one copy is enough when no more come
    bool few = false;   // that was the case: whoever has the block owes it to the others
    bool left = false;  // put() has returned; what is still on its way trails
    bool failed = false;
    PlaceInBody place;
    std::vector<NodeId> in_pieces;  // these copies end by themselves when they make no progress
    std::vector<NodeId> left_out;   // as slow; their lines may prove fast before put() ends
  };
  void send(std::vector<NodeId> nodes, const BlockMessage& message, const Blob& payload,
            TimePoint deadline, const std::shared_ptr<Delivery>& delivery);
  Task<Status> put_at(NodeId node, BlockMessage message, Blob payload, TimePoint deadline,
                      std::shared_ptr<Delivery> delivery);
  Task<Status> send_copy(NodeId node, BlockMessage message, Blob payload, TimePoint deadline,
                         std::shared_ptr<Delivery> delivery);
  std::vector<NodeId> leave_out_arbiters(const ReplicaSets& sets, std::vector<NodeId>& nodes) const;
  std::vector<NodeId> leave_out_slow(const ReplicaSets& sets, std::vector<NodeId>& nodes,
                                     size_t bytes, const std::optional<NodeId>& first_to) const;
  std::vector<NodeId> moving(const Delivery& delivery) const;
  Task<Status> await_quorum(ReplicaSets sets, BlockMessage message, Blob payload,
                            TimePoint deadline, std::shared_ptr<Delivery> delivery);
  Task<bool> quorum_answers(ReplicaSets sets, std::vector<NodeId> have, BlockKey key,
                            std::shared_ptr<Delivery> delivery);
  Task<void> await_rest(Gather<Status> copies, Replicas replicas, BlockKey key);
  Task<void> have_forwarded(std::vector<NodeId> have, BlockKey key, uint32_t bytes);
  void end_lost_turns(const NodeId& node, TimePoint as_of);
  void leave_behind(Delivery& delivery, bool all);
  bool may_still_take(const NodeId& node, const Delivery& delivery) const;
  bool waits_for_disks(const ReplicaSets& sets, const Delivery& delivery) const;
  bool hopeless(const Delivery& delivery) const;

  Runtime runtime_;
  Scope& scope_;
  MemoryBudget& memory_;
  Peers& peers_;
  const Topology& topology_;
  SegmentStore& segments_;
  BlockTransfer& transfer_;
  BlockDebts& debts_;
  std::map<NodeId, CopiesTaken> copies_taken_;
  std::map<NodeId, Turns> turns_;
  std::map<NodeId, TimePoint> forwards_full_until_;
  uint64_t copies_sent_ = 0;
  TrailingCopies trailing_;
  WritePace pace_;
};

}  // namespace covey
