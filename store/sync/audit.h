// Audit: reads large partitions in full, which the resync does not. A change log cannot show a row
// or block that disappeared without a write, so the audit compares all of them with the other
// replicas. It also collects the tombstones of these partitions.
//
// Loop thread only.
#pragma once

#include <map>

#include "base/async/work_budget.h"
#include "store/sync/block_repair.h"
#include "store/sync/resync.h"

namespace covey {

// The pause between two scans of all metadata on a node of this size (objects plus MiB).
Duration audit_pause(Duration shortest, uint64_t size);

class Audit {
 public:
  struct Deps {  // everything outlives the audit
    Runtime runtime;
    Kv& kv;
    const Topology& topology;
    const PartitionChanges& changes;
    RowSync& rows;
    BlockRepair& blocks;
    const Resync& resync;
    Duration collection_pause;
    Duration shortest_pause;  // also the least from the start to the first audit
  };
  explicit Audit(Deps deps) : deps_(deps), started_(deps.runtime.clock.now()) {}

  Job job();
  // audit_pause() for this node.
  Duration stretch(Duration shortest) const;

 private:
  struct State {
    std::optional<TimePoint> due;  // nullopt: not tried since the start
    uint64_t tombstones = 0;       // written before the last collection was scheduled
    int collections_owed = 0;
  };
  bool needs_comparison(PartitionId partition);
  bool needs_collection(PartitionId partition);
  std::map<PartitionId, uint64_t> due_partitions();
  Task<Status> pass(Scope& scope);
  Task<Status> compare(PartitionId partition, WorkBudget& budget);
  Task<Status> collect(PartitionId partition, WorkBudget& budget);
  JobProgress progress() const;

  Deps deps_;
  TimePoint started_;
  std::map<PartitionId, State> states_;
  // Of the running pass.
  TimePoint began_;
  uint64_t size_done_ = 0, size_left_ = 0;
};

}  // namespace covey
