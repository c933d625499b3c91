// RowCatchUp: pulls the metadata rows that this replica of a partition lacks.
//
// It compares ranges of its rows with every other replica (merkle.h), lists the ranges that differ,
// and writes the committed rows that are newer there, with their attachments, durably in one batch.
// It never takes over a row that no replica knows to be committed: it asks the partition's holder
// to write that row again, and also a row that a floor keeps out. The fences of buckets are pulled
// in the same way; the higher generation wins.
//
// Whoever needs a partition's rows asks here: a change of the layout, and the resync. Each
// partition is compared once at a time; a second caller waits, and finds its rows pulled.
//
// Loop thread only. Memory is bounded by a page per partition being compared.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/async/turns.h"
#include "store/sync/own_rows.h"
#include "store/sync/sync_peers.h"

namespace covey {

inline constexpr int kSyncRoundsMax = 6;        // rounds until nothing is left to settle
inline constexpr size_t kUnsettledMax = 16384;  // rows remembered for the holder, in a round

struct RowSyncReport {
  PartitionId partition = 0;
  uint32_t epoch = 0;
  uint64_t peers = 0;        // other replicas
  uint64_t peers_done = 0;   // compared to the end, in the last round
  uint64_t rows_pulled = 0;  // rows and fences
  uint64_t attachments_pulled = 0;
  uint64_t bytes_pulled = 0;
  uint64_t flagged = 0;  // rows of which this replica learnt that they are committed
  uint64_t settled = 0;  // rows that the holder was asked to settle, and did
  uint64_t left = 0;     // rows that could not be brought over
  std::string why;       // why a row is left, or a replica was not compared; for this node only
  // Whether this replica and those that it has compared with are a quorum (of both sets while
  // joint). Then it has every row that was chosen before.
  bool quorum = false;
  // Whether it has compared with every other replica, and lacks nothing.
  bool complete() const { return peers_done == peers && left == 0; }
  // Whether this replica is at least as complete as one that was never away.
  bool caught_up() const { return quorum && left == 0; }
};

class RowCatchUp {
 public:
  // Everything outlives it.
  RowCatchUp(Clock& clock, Kv& kv, RegisterService& registers, SyncPeers& peers,
             const OwnRows& own);

  // As RowSync::catch_up and RowSync::bring.
  Task<Result<RowSyncReport>> catch_up(PartitionId partition, TimePoint deadline);
  Task<Result<size_t>> bring(PartitionId partition, std::vector<CommitNotice> rows,
                             TimePoint deadline);

  size_t unsettled_max = kUnsettledMax;  // further rows wait for the next round

  struct Totals {  // since this process started
    uint64_t rows_pulled = 0, attachments_pulled = 0, bytes_pulled = 0;
    uint64_t settled = 0, catch_ups = 0;
  };
  const Totals& totals() const { return totals_; }

 private:
  // A row that its holder has to make committed.
  struct Unsettled {
    Rank seen;
    bool floored = false;  // committed, but the floor here keeps it out: a higher rank is needed
  };
  // What a catch-up of one partition has met.
  struct Session {
    Session(Clock& clock, PartitionId home, TimePoint until)
        : partition(home), deadline(until), budget(clock, nullptr, kSyncLimits) {}
    PartitionId partition;
    Replicas at;
    TimePoint deadline;
    RowSyncReport report;
    std::map<std::string, Unsettled> unsettled;  // by place
    uint64_t beyond = 0;                         // rows in doubt that did not fit in there
    WorkBudget budget;
    bool check_attachments = false;
  };

  Task<Status> compare_with(Session& session, NodeId node);
  Task<Status> bring_range(Session& session, NodeId node, std::string behind, std::string to);
  Task<void> tell_fence(Session& session, RowMark mark);
  Task<Status> pull(Session& session, NodeId node, std::vector<std::string> places);
  Task<Status> take(Session& session, std::vector<PulledRow> rows);
  Task<Status> complete_attachments(Session& session, PulledRow& row);
  Task<Status> repair_attachments(Session& session, std::vector<std::string> places);
  void doubt(Session& session, std::string place, Unsettled row) const;
  Task<void> settle_rows(Session& session);
  bool settled_here(PartitionId partition, const std::string& place, const Unsettled& row) const;
  Task<void> settle_row(RegisterKey key, Rank above, TimePoint deadline, RowSyncReport& report);

  Clock& clock_;
  Kv& kv_;
  RegisterService& registers_;
  SyncPeers& peers_;
  const OwnRows& own_;
  Turns<PartitionId> turns_;
  Totals totals_;
  std::map<PartitionId, uint64_t> attachments_checked_;  // at this count of changes
};

}  // namespace covey
