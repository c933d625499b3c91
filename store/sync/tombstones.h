// TombstoneCollector: drops tombstones on proof alone (docs/internals/protocol.md): every replica
// of all live layouts has the tombstone or something later, or has dropped it. No clock, no age.
//
// Loop thread only.
#pragma once

#include <map>
#include <vector>

#include "base/async/loop.h"
#include "store/sync/own_rows.h"
#include "store/sync/sync_peers.h"

namespace covey {

// The first walk after a deletion only notes its rank.
inline constexpr int kWalksToCollect = 2;

class TombstoneCollector {
 public:
  // Everything outlives it.
  TombstoneCollector(Loop& loop, RegisterService& registers, SyncPeers& peers, const OwnRows& own)
      : loop_(loop), registers_(registers), peers_(peers), own_(own) {}

  // As RowSync::collect_tombstones.
  Task<Result<size_t>> collect(PartitionId partition, TimePoint deadline);

  uint64_t collected() const { return collected_; }  // since this process started

 private:
  struct Walk {
    Rank horizon;  // tombstones up to it may be collected
    std::string behind;
    Rank highest;          // of the rows so far
    uint64_t changes = 0;  // of the partition, when the walk began
    bool found = false;    // any tombstone
    bool idle = false;     // the previous walk left nothing to collect
  };
  Task<Result<std::vector<CommitNotice>>> next_page(PartitionId partition, Walk& walk);
  Task<Result<std::vector<CommitNotice>>> prove(Replicas at, std::vector<CommitNotice> tombstones,
                                                TimePoint deadline);

  Loop& loop_;
  RegisterService& registers_;
  SyncPeers& peers_;
  const OwnRows& own_;
  std::map<PartitionId, Walk> walks_;
  uint64_t collected_ = 0;
};

}  // namespace covey
