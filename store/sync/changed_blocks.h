// ChangedBlocks: keeps a partition complete by checking only the blocks of rows that have changed.
// It reads this node's own change log, from the position at which a full check began.
//
// Loop thread only. One call at a time for each partition.
#pragma once

#include <map>

#include "store/sync/block_repair.h"
#include "store/sync/log_cursors.h"

namespace covey {

class ChangedBlocks {
 public:
  // Everything outlives it.
  ChangedBlocks(Clock& clock, Kv& kv, const Topology& topology, ChangeLog& log, LogCursors& cursors,
                BlockRepair& repair)
      : clock_(clock),
        kv_(kv),
        topology_(topology),
        log_(log),
        cursors_(cursors),
        repair_(repair) {}

  // As BlockRepair::catch_up.
  Task<Status> catch_up(PartitionId partition, TimePoint deadline, TimePoint since);
  // Whether catch_up() can avoid a full check.
  bool has_cursor(PartitionId partition) const;
  // The next catch_up() is a full check.
  void forget(PartitionId partition) { cursors_.erase(partition, topology_.self()); }

 private:
  struct FullCheck {
    TimePoint began;
    uint32_t epoch = 0;
    LogPosition from;
  };
  struct Progress {
    TimePoint began;
    LogPosition end;
    ChangeLog::Page page;  // its places are not checked yet
  };
  Task<Status> check_all(PartitionId partition, TimePoint deadline, TimePoint since);
  Task<Status> check_changes(PartitionId partition, TimePoint deadline, TimePoint since);

  Clock& clock_;
  Kv& kv_;
  const Topology& topology_;
  ChangeLog& log_;
  LogCursors& cursors_;
  BlockRepair& repair_;
  // Both of calls that have not finished.
  std::map<PartitionId, FullCheck> full_checks_;
  std::map<PartitionId, Progress> progress_;
};

}  // namespace covey
