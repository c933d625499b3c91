// PieceServer: answers nodes that send or fetch a block in pieces (piece_transfer.h). It collects
// the pieces that come, in any order and however often, and stores the block when it is whole. It
// keeps nothing for a node that fetches.
//
// Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "proto/peers.h"
#include "store/block/arrivals.h"
#include "store/block/block_messages.h"
#include "store/block/segment_store.h"
#include "store/line/lines.h"

namespace covey {

// How long a copy that has come waits here for memory.
inline constexpr Duration kIncomingWait = std::chrono::seconds(3);

class PieceServer {
 public:
  // Stores a block as a kPut does, and returns its answer.
  using Store = std::function<Task<Result<std::string>>(BlockMessage, Blob)>;
  PieceServer(Runtime runtime, MemoryShare& memory, SegmentStore& segments, Lines& lines,
              Arrivals& arrivals, Store store)
      : clock_(runtime.clock),
        memory_(memory),
        segments_(segments),
        lines_(lines),
        arrivals_(arrivals),
        store_(std::move(store)) {}

  // Answer kPutPiece and kGetPiece.
  Task<Result<PeerMessage>> take(NodeId from, BlockMessage message, Blob piece);
  Task<Result<PeerMessage>> give(NodeId to, BlockMessage message);
  void drop(const NodeId& from, uint64_t transfer);
  // Frees the blocks whose senders have fallen silent. Call it every few seconds.
  void forget_stale();

 private:
  using Name = std::pair<NodeId, uint64_t>;  // the sender, and its number of the transfer
  struct Assembly {
    BlockMessage put;
    std::string bytes;
    MemoryLease lease;
    std::set<uint32_t> pieces;  // their offsets
    size_t missing = 0;
    TimePoint last_piece;
    std::optional<Result<std::string>> outcome;
  };
  Task<Result<std::shared_ptr<Assembly>>> assembly_of(Name name, uint32_t bytes);
  Task<void> finish(Name name, std::shared_ptr<Assembly> assembly);
  void end(const Name& name, Assembly& assembly, Result<std::string> outcome);

  Clock& clock_;
  MemoryShare& memory_;
  SegmentStore& segments_;
  Lines& lines_;
  Arrivals& arrivals_;
  Store store_;
  std::map<Name, std::shared_ptr<Assembly>> assemblies_;
  std::deque<Name> ended_;  // they are kept for pieces that come again, oldest first
};

}  // namespace covey
