// BlockTransfer: what this node asks other nodes for (which blocks they have, and copies of them),
// and the copies that it brings them.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/block/arrivals.h"
#include "store/block/block_group.h"
#include "store/block/block_messages.h"
#include "store/block/blocks.h"
#include "store/block/piece_transfer.h"
#include "store/block/segment_store.h"
#include "store/line/lines.h"

namespace covey {

// Replicas that are slow are waited for; whether they answer at all is asked then, and again and
// again: they may be cut off at any time, and the client hears of that within 5 s.
inline constexpr Duration kDoubtAfter = std::chrono::seconds(3);

// While pieces get through, nobody is asked that.
inline constexpr Duration kLookAtPiecesEvery = std::chrono::milliseconds(500);

class BlockTransfer {
 public:
  BlockTransfer(Runtime runtime, Scope& scope, MemoryBudget& memory, Peers& peers,
                const Topology& topology, SegmentStore& segments);

  Lines& lines() { return lines_; }
  const Lines& lines() const { return lines_; }

  // Blocks of a partition that the node has, from behind `after` on. Errors: kStale (it has not
  // adopted this node's layout epoch), those of Peers::call.
  Task<Result<BlockList>> list_at(NodeId node, PartitionId home, std::optional<BlockId> after,
                                  size_t limit, TimePoint deadline,
                                  BlockMessageKind kind = BlockMessageKind::kList);
  // The blocks with their segments and starts on the node. REQUIRES: 1 to kBlockIdsMax blocks of
  // one partition. Errors: kInvalid (an earlier release), those of Peers::call.
  Task<Result<std::vector<PlacedBlock>>> places_at(NodeId node, std::vector<PlacedBlock> blocks,
                                                   TimePoint deadline);
  // Which of the blocks the node has, or has refused, be it only until a judge says more. REQUIRES:
  // at most kBlockIdsMax ids.
  Task<Result<std::vector<Holding>>> held_at(NodeId node, PartitionId home,
                                             std::vector<BlockId> ids, TimePoint deadline);
  // As held_at(), for a node that is about to drop one of few copies: see kVerify. Errors: kStale,
  // those of Peers::call.
  Task<Result<std::vector<Holding>>> verified_at(NodeId node, PartitionId home,
                                                 std::vector<BlockId> ids, TimePoint deadline);
  // Whether all data nodes say so of the block, in one epoch.
  Task<bool> is_on_data_nodes(BlockKey key);
  // Whether the node has refused each block's version for good (kHas). Errors: kInvalid (its binary
  // does not know the question), those of Peers::call.
  Task<Result<std::vector<Holding>>> refused_at(NodeId node, PartitionId home,
                                                std::vector<BlockId> ids, TimePoint deadline);
  // Who of them answers a question now, which waits behind no block and for no disk.
  Task<std::vector<NodeId>> who_answers(std::vector<NodeId> nodes, BlockKey key);
  // As Blocks::note_client.
  void note_client();

  // The following go in pieces where the line needs it. The time until their deadline then counts
  // from the last progress.

  // Sends a kPut, and returns its answer.
  Task<Result<std::string>> send(NodeId node, BlockMessage put, Blob payload, TimePoint deadline,
                                 PieceOptions options);
  // Sends a kGet for a client, and returns the bytes, verified. `is_wanted`: as in LineTransfer.
  Task<Result<Blob>> read(NodeId node, BlockMessage get, TimePoint deadline,
                          std::function<bool()> is_wanted);
  // A copy of the node's block. Errors: kNotFound, kCorrupt, kOverloaded, those of Peers::call.
  Task<Result<FetchedBlock>> fetch(NodeId from, BlockKey key, TimePoint deadline,
                                   Urgency urgency = kInBackground,
                                   std::function<bool()> is_wanted = {}, bool sealed = false);
  // Those of the blocks that the node sends in one message, which is never cut into pieces.
  // Errors: those of Peers::call.
  Task<Result<std::vector<FetchedBlock>>> fetch_group(NodeId from, PartitionId home,
                                                      std::vector<BlockId> ids, TimePoint deadline);
  // Whoever fetches a block for this node takes its turn here.
  Arrivals& arrivals() { return arrivals_; }
  // The other way round: the node is covered for the block when it completes, or has refused its
  // version. Errors: kConflict (the block is on its way there from elsewhere, or the node still has
  // to compute its column), others.
  Task<Status> bring(BlockKey key, NodeId node);

  // What may be on its way to the node at once: each member sends as much as leaves the others
  // theirs.
  MemoryShare& sending_to(NodeId node);
  size_t sending_limit() const;
  Level sending() const;  // of the node whose share is fullest

 private:
  Task<Result<PeerMessage>> call_whole(NodeId node, const BlockMessage& message, Blob body,
                                       TimePoint deadline);

  Runtime runtime_;
  MemoryBudget& memory_;
  Peers& peers_;
  const Topology& topology_;
  SegmentStore& segments_;
  Arrivals arrivals_;
  Lines lines_;
  PieceTransfer pieces_;
  TimePoint next_client_hint_;
  // Our part of a node's memory for copies.
  struct Sending {
    std::unique_ptr<MemoryShare> share;
    size_t former_limit = 0;  // while copies are under way that a higher limit let go
  };
  std::map<NodeId, Sending> sending_;
};

}  // namespace covey
