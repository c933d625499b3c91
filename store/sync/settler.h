// Settler: brings a partition into the state in which the next layout may begin, while the layout
// is joint (docs/internals/protocol.md, "Changing the layout").
//
// Ranges on which a quorum of both sets agrees, and whose rows are all known to be committed, need
// nothing more. Of the others every replica lists its rows; a key whose highest row is not
// committed and held by a quorum of the new set is written again by the partition's holder.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "store/sync/own_rows.h"
#include "store/sync/sync_peers.h"

namespace covey {

struct SettleReport {
  PartitionId partition = 0;
  uint32_t epoch = 0;    // under which the partition is settled
  uint64_t rows = 0;     // looked at one by one
  uint64_t settled = 0;  // written again, or found on a quorum after all
  uint64_t left = 0;     // could not be settled
  bool done = false;
};

class Settler {
 public:
  // Everything outlives it.
  Settler(Clock& clock, Kv& kv, RegisterService& registers, SyncPeers& peers, const OwnRows& own);

  // As RowSync::settle.
  Task<Result<SettleReport>> settle(PartitionId partition, TimePoint deadline);

  // Makes sure that a row of an available bucket (store/merged) is on a quorum while the layout is
  // joint. Set before settle(); may be empty.
  std::function<Task<Status>(RegisterKey, TimePoint)> spread;

  uint64_t settled() const { return settled_; }  // rows, since this process started

 private:
  struct Session {
    PartitionId partition = 0;
    Replicas at;
    TimePoint deadline;
  };
  struct Cursor {
    uint32_t epoch = 0;
    std::string behind;  // all rows up to here are settled
  };
  Status advance(const Session& session, const SettleReport& report, const std::string& place);
  Task<Status> settle_range(Session& session, SettleReport& report, std::string behind,
                            std::string to);
  Task<void> settle_place(Session& session, std::string place, RowMark highest, uint64_t& done);

  Clock& clock_;
  Kv& kv_;
  RegisterService& registers_;
  SyncPeers& peers_;
  const OwnRows& own_;
  std::map<PartitionId, Cursor> cursors_;
  uint64_t settled_ = 0;
};

}  // namespace covey
