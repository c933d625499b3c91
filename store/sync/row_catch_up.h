// RowCatchUp: pulls the metadata rows that this replica of a partition lacks.
//
// It compares ranges of its rows with every other replica (merkle.h), lists the ranges that differ,
// and writes the committed rows that are newer there, with their attachments, durably in one batch.
// It never takes over a row that no replica knows to be committed: it asks the partition's holder
// to write that row again, and also a row that a floor keeps out. The fences of buckets are pulled
// in the same way; the higher generation wins.
//
// With Compare::kChanges it lists only the rows that a replica's change log names after this node's
// cursor. Without a valid cursor it compares all rows, and gets one.
//
// A comparison is a sequence of short steps. It pauses at the caller's deadline and continues in
// the next call, so it finishes however large the partition is. Layout changes and the resync take
// turns on a partition, and the second caller finds the rows already pulled.
//
// Loop thread only. Memory is bounded by a page per partition being compared.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/async/turns.h"
#include "store/sync/log_cursors.h"
#include "store/sync/own_rows.h"
#include "store/sync/sync_peers.h"

namespace covey {

inline constexpr int kSyncRoundsMax = 6;  // comparisons of a range that has rows in doubt

enum class Compare : uint8_t { kAllRows, kChanges };

struct RowSyncReport {
  PartitionId partition = 0;
  uint32_t epoch = 0;
  uint64_t peers = 0;           // other replicas
  uint64_t peers_done = 0;      // compared to the end
  uint64_t peers_with_log = 0;  // of these, the ones that keep a change log for this node
  uint64_t peers_by_log = 0;    // of these, the ones whose log was enough
  uint64_t rows_pulled = 0;     // rows and fences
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

// The state of one comparison. It is valid for one layout epoch, and only RowCatchUp reads it.
struct RowComparison {
  // A row that its holder has to make committed.
  struct Unsettled {
    Rank seen;
    bool floored = false;  // committed, but the floor here keeps it out: a higher rank is needed
  };
  using UnsettledRows = std::map<std::string, Unsettled>;  // by place
  struct Range {
    std::string behind, to;  // places, or positions in a log
    int round = 0;
    UnsettledRows unsettled = {};  // in the previous round
  };
  // The progress with one other replica.
  struct Walk {
    NodeId node;
    bool opens_log = false, by_log = false;
    std::optional<LogPosition> log_end;  // from before the first row was compared
    std::string behind;                  // digests are compared up to here
    bool whole = false;
    std::deque<Range> differing;
    std::vector<std::string> incomplete;  // own rows that lack attachments
    std::vector<Range> in_doubt;
    size_t rows_in_doubt = 0;
    uint64_t left = 0, steps = 0;
    int failures = 0;  // in a row
    bool abandoned = false;
    bool skipped = false;  // the node is joining, and the others form a quorum
  };

  RowComparison(PartitionId home, Replicas replicas, TimePoint until)
      : partition(home), at(std::move(replicas)), deadline(until) {}
  PartitionId partition;
  Replicas at;
  TimePoint deadline;  // for messages
  RowSyncReport report;
  std::vector<Walk> walks;
  UnsettledRows unsettled;  // of the current step
  uint64_t changes = 0;     // of the partition, at the start
  bool check_attachments = false;
};

class RowCatchUp {
 public:
  // Everything outlives it.
  RowCatchUp(Clock& clock, Kv& kv, RegisterService& registers, SyncPeers& peers, const OwnRows& own,
             LogCursors& cursors);

  // As RowSync::catch_up and RowSync::bring.
  Task<Result<RowSyncReport>> catch_up(PartitionId partition, TimePoint deadline,
                                       std::optional<RowComparison>* paused, Compare what);
  Task<Result<size_t>> bring(PartitionId partition, std::vector<CommitNotice> rows,
                             TimePoint deadline);

  struct Totals {  // since this process started
    uint64_t rows_pulled = 0, attachments_pulled = 0, bytes_pulled = 0;
    uint64_t settled = 0, catch_ups = 0;
  };
  const Totals& totals() const { return totals_; }

 private:
  using Session = RowComparison;
  using Unsettled = Session::Unsettled;
  using Range = Session::Range;
  using Walk = Session::Walk;

  void begin(Session& session, Compare what);
  Walk* next_walk(Session& session) const;
  Task<Status> step(Session& session, Walk& walk);
  RowSyncReport finish(Session& session);
  Task<Status> open_log(Session& session, Walk& walk);
  Task<Status> compare_page(Session& session, Walk& walk);
  Task<Status> bring_range(Session& session, Walk& walk);
  Task<void> tell_fence(Session& session, RowMark mark);
  Task<Status> pull(Session& session, NodeId node, std::vector<std::string> places);
  Task<Status> take(Session& session, std::vector<PulledRow> rows);
  Task<Status> complete_attachments(Session& session, PulledRow& row);
  Task<Status> repair_attachments(Session& session, std::vector<std::string> places);
  static void keep_doubts(Session& session, Walk& walk, const Range& range, std::string end);
  Task<void> settle_rows(Session& session);
  bool settled_here(PartitionId partition, const std::string& place, const Unsettled& row) const;
  Task<void> settle_row(RegisterKey key, Rank above, TimePoint deadline, RowSyncReport& report);

  Clock& clock_;
  Kv& kv_;
  RegisterService& registers_;
  SyncPeers& peers_;
  const OwnRows& own_;
  LogCursors& cursors_;
  Turns<PartitionId> turns_;
  Totals totals_;
  std::map<PartitionId, uint64_t> attachments_checked_;  // at this count of changes
};

}  // namespace covey
