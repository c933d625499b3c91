// BlockFetcher: copies blocks from other nodes to this one. It limits how many are in memory and on
// the network, and slows down when transfers take longer.
//
// Loop thread only.
#pragma once

#include <map>
#include <vector>

#include "base/async/work_budget.h"
#include "store/block/block_transfer.h"
#include "store/sync/pace.h"

namespace covey {

// A small block takes fewer slots, so that many share a round trip and a disk sync.
inline constexpr size_t kSlotsPerBlock = 16;

class BlockFetcher {
 public:
  // Everything outlives it.
  BlockFetcher(Clock& clock, BlockTransfer& transfer);

  // Waits until the block may be fetched. Then call arrived() and release(), or cancel().
  Task<void> reserve(BlockKey key, size_t slots);
  void arrived(size_t slots, Duration took);
  void release(size_t slots);
  void cancel(size_t slots);

  // REQUIRES: at least one source.
  NodeId idlest(const std::vector<NodeId>& sources) const;
  // As BlockTransfer::fetch and BlockTransfer::keep, with a few retries after kOverloaded.
  Task<Result<FetchedBlock>> copy_from(NodeId node, BlockKey key, TimePoint deadline);
  Task<Status> keep(FetchedBlock copy);

 private:
  Clock& clock_;
  BlockTransfer& transfer_;
  Pace pace_;
  WorkBudget budget_{clock_};
  size_t held_ = 0, on_wire_ = 0;     // slots of blocks under way; of these, not yet here
  std::map<NodeId, size_t> sending_;  // by node; only those that do
  Event freed_;
};

}  // namespace covey
