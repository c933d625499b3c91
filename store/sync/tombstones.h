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

class TombstoneCollector {
 public:
  // Everything outlives it.
  TombstoneCollector(Loop& loop, RegisterService& registers, SyncPeers& peers, const OwnRows& own)
      : loop_(loop), registers_(registers), peers_(peers), own_(own) {}

  // As RowSync::collect_tombstones.
  Task<Result<size_t>> collect(PartitionId partition, TimePoint deadline);

  uint64_t collected() const { return collected_; }  // since this process started

 private:
  struct Found {
    std::vector<CommitNotice> rows;
    Rank highest;  // of all rows
  };
  Task<Result<Found>> find(PartitionId partition, Rank horizon);
  Task<Result<std::vector<CommitNotice>>> prove(Replicas at, std::vector<CommitNotice> tombstones,
                                                TimePoint deadline);

  struct Horizon {
    Rank rank;             // tombstones up to it may be collected
    uint64_t changes = 0;  // when nothing was left to collect
    bool idle = false;
  };
  Loop& loop_;
  RegisterService& registers_;
  SyncPeers& peers_;
  const OwnRows& own_;
  std::map<PartitionId, Horizon> horizons_;
  uint64_t collected_ = 0;
};

}  // namespace covey
