// BlockFetcher: the one queue through which background work brings blocks to this node. Blocks with
// the fewest copies go first. Small blocks share a request and a disk sync.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "store/block/block_transfer.h"

namespace covey {

// Orders under way. Each holds about 1 MiB twice in memory.
inline constexpr size_t kFetchLanes = 4;

struct FetchOrder {
  PartitionId home = 0;
  std::vector<BlockId> ids;     // one block, or a group of small ones in ascending order
  size_t at_once = 1;           // calls of `obtain`; more only if the blocks are known to be small
  std::vector<NodeId> sources;  // nodes that probably have them; may be empty
  size_t copies = 0;            // that are thought to exist
  TimePoint deadline;           // for starting a transfer
  // Asked just before a transfer: the block may have arrived in another way.
  std::function<bool(const BlockKey&)> is_needed;
  // Finds or computes a block that did not come with a group.
  std::function<Task<Result<FetchedBlock>>(BlockKey)> obtain;
};

class BlockFetcher {
 public:
  // Everything outlives it.
  BlockFetcher(Runtime runtime, const Topology& topology, SegmentStore& segments,
               BlockTransfer& transfer)
      : runtime_(runtime), topology_(topology), segments_(segments), transfer_(transfer) {}

  // For each block: true if it is durable here now, false if it was not needed. Errors: kTimeout,
  // kStale (its version is refused here), kNoSpace, kOverloaded, kIo, and those of `obtain`.
  using Outcomes = std::vector<Result<bool>>;
  Task<Outcomes> fetch(FetchOrder order);

  // For FetchOrder::copies: the other data nodes that are online. A coded block counts one less.
  size_t copies_elsewhere(PartitionId home, bool is_coded) const;
  // The source with the fewest transfers to this node. REQUIRES: at least one.
  NodeId idlest(const std::vector<NodeId>& sources) const;
  // As BlockTransfer::fetch, with a few retries after kOverloaded.
  Task<Result<FetchedBlock>> copy_from(NodeId node, BlockKey key, TimePoint deadline);

 private:
  // Their references outlive the tasks.
  Task<bool> take_lanes(const FetchOrder& order, size_t lanes);
  Task<void> fetch_group(const FetchOrder& order, Outcomes& outcomes);
  Task<Status> fetch_single(const FetchOrder& order, BlockId id, Result<bool>& outcome);
  Task<void> store(FetchedBlock copy, Result<bool>& outcome);
  void renew_turns(const FetchOrder& order);

  Runtime runtime_;
  const Topology& topology_;
  SegmentStore& segments_;
  BlockTransfer& transfer_;
  std::multiset<TimePoint> queue_;  // the arrival of each waiting order, delayed for its copies
  size_t lanes_used_ = 0;
  std::map<NodeId, size_t> sending_;  // by node; only those that do
  Event queue_changed_;
};

}  // namespace covey
