// RowSync: replicas of a partition bring each other's metadata rows up to date (anti-entropy;
// docs/internals/protocol.md, "Merging" and "Changing the layout"). What it does is in its parts.
//
// Loop thread only.
#pragma once

#include <functional>
#include <vector>

#include "base/async/runtime.h"
#include "store/sync/own_rows.h"
#include "store/sync/partition_roots.h"
#include "store/sync/row_catch_up.h"
#include "store/sync/settler.h"
#include "store/sync/sync_peers.h"
#include "store/sync/sync_server.h"
#include "store/sync/tombstones.h"

namespace covey {

class RowSync {
 public:
  // Everything outlives it. The caller registers the server: peers.serve(PeerService::kSync,
  // server()).
  RowSync(Runtime runtime, Kv& kv, RegisterService& registers, const Topology& topology,
          Peers& peers);

  PeerHandler& server() { return server_; }

  // Pulls the rows of the partition that this replica lacks from every other replica that answers.
  // It pauses after the step in which the deadline passes. A later call with the same `paused`,
  // which outlives the task, continues there. The report then holds as of the first call. Errors:
  // kTimeout (paused), kInvalid (this node is no replica of it, neither in the current nor in the
  // next layout), kStale (the layout changed meanwhile: call again), kCancelled, kNoSpace,
  // kCorrupt.
  Task<Result<RowSyncReport>> catch_up(PartitionId partition, TimePoint deadline,
                                       std::optional<RowComparison>* paused = nullptr,
                                       Compare what = Compare::kAllRows) {
    return catch_up_.catch_up(partition, deadline, paused, what);
  }
  LogCursors& cursors() { return cursors_; }
  // Pulls single rows that this replica is known to lack, from any replica that has them. Returns
  // how many are still missing. Errors: as catch_up.
  Task<Result<size_t>> bring(PartitionId partition, std::vector<CommitNotice> rows,
                             TimePoint deadline) {
    return catch_up_.bring(partition, std::move(rows), deadline);
  }
  // Drops committed tombstones that every replica of all live layouts is proven to have (or to have
  // dropped), and raises the floor. It asks all replicas, and drops nothing while one of them is
  // away. It drops only tombstones from before the last call but one: by then no row below the new
  // floor is still on its way here. Safety does not need this, but a row that a floor refuses has
  // to be written again. Returns the number of dropped tombstones. After an error, the next
  // call continues at the same row. Errors: as catch_up; kUnavailable.
  Task<Result<size_t>> collect_tombstones(PartitionId partition, TimePoint deadline) {
    return tombstones_.collect(partition, deadline);
  }
  // While joint: brings the partition into the state in which the new layout may begin
  // (docs/internals/protocol.md). A quorum of the old set has adopted joint. For every key, the
  // highest row on that quorum is committed and held by a quorum of the new set, or was written
  // again under joint. Any replica may run this; best is the partition's holder, after the new
  // replicas have caught up. Once reported for an epoch, the result stays true. A call
  // continues behind the rows that are already settled in this epoch. Errors: as catch_up;
  // kUnavailable (a quorum is missing).
  Task<Result<SettleReport>> settle(PartitionId partition, TimePoint deadline) {
    return settler_.settle(partition, deadline);
  }
  // Whether the digests of whole partitions are the same here and on `node`. Such partitions need
  // no comparison. With kChanges: whether this node's cursor is at the end of the node's log.
  // Errors: kStale, kTimeout, kUnavailable.
  Task<Result<std::vector<bool>>> same_roots(NodeId node, std::vector<PartitionId> partitions,
                                             TimePoint deadline, Compare what = Compare::kAllRows);
  // As Peers::connection.
  uint64_t connection(NodeId node) const { return peers_.connection(node); }
  // Only the node that dialled knows that its connection broke, and that the other one missed rows.
  void tell_reconnected(NodeId node) { peers_.tell_reconnected(node); }
  bool has_reconnected(NodeId node) { return server_.has_reconnected(node); }

  // Before anything is asked for.
  void set_sizes(SyncSizes sizes) { own_.sizes = sizes, log_.page_bytes = sizes.log_page_bytes; }
  void spread_with(std::function<Task<Status>(RegisterKey, TimePoint)> spread) {
    settler_.spread = std::move(spread);
  }

  struct Totals {  // since this process started
    uint64_t rows_pulled = 0, attachments_pulled = 0, bytes_pulled = 0;
    uint64_t settled = 0, catch_ups = 0, rows_served = 0, tombstones_collected = 0;
  };
  Totals totals() const;

  // Makes all running work end soon.
  void stop() { peers_.stop(); }

 private:
  const Topology& topology_;
  ChangeLog& log_;
  LogCursors cursors_{topology_};
  SyncPeers peers_;
  OwnRows own_;
  PartitionRoots roots_;
  SyncServer server_;
  RowCatchUp catch_up_;
  Settler settler_;
  TombstoneCollector tombstones_;
};

}  // namespace covey
