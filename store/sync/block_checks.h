// BlockChecks: whether this replica has the blocks of a partition, as far as the data has shown it.
//
// A partition is complete when a catch-up (block_repair.h) has found every block here that its
// objects need, and this node has lost none of its blocks since that catch-up began. A complete
// replica may still lack a later write that it has not acknowledged. So a quorum of complete
// replicas has every acknowledged block, or enough other blocks of its stripe. That holds with an
// arbiter, too, which drops only what all data nodes have. For narrow stripes on five replicas, see
// BlockGaps::narrow.
//
// After a start no partition is complete. One that was complete at the checkpoint only needs a
// check of what has changed since (changed_blocks.h).
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "gossip/ring/outage.h"
#include "gossip/ring/topology.h"
#include "store/block/coverage.h"
#include "store/block/segment_store.h"

namespace covey {

class BlockChecks {
 public:
  // Everything outlives it.
  BlockChecks(const Topology& topology, SegmentStore& segments, const Coverage& coverage)
      : topology_(topology), segments_(segments), coverage_(coverage) {}

  // Counters that rise when a block of the partition is bad or missing, and when any file is.
  struct Losses {
    uint64_t blocks = 0, files = 0;
    bool operator==(const Losses&) const = default;
  };
  Losses losses(PartitionId partition) const;
  // A catch-up has ended with `done`. `began`: losses() at its start. `lacking`: it has met a block
  // that it could not get.
  void note(PartitionId partition, Losses began, bool lacking, const Status& done);
  // The same of an arbiter. It says nothing once this node has to keep the blocks.
  void note_as_arbiter(PartitionId partition, bool lacking);
  // The partition is complete up to its cursor, as after a start. Later rows need a check.
  void inherit(PartitionId partition) {
    checks_[partition] = {State::kInherited, losses(partition), ""};
  }
  // The blocks of all changed rows are here. REQUIRES: was_complete().
  void confirm(PartitionId partition) { note(partition, losses(partition), false, Status()); }
  // This node gives the partition up.
  void forget(PartitionId partition) { checks_.erase(partition); }

  bool is_complete(PartitionId partition) const { return state(partition) == State::kComplete; }
  // Complete or inherited, with no loss since.
  bool was_complete(PartitionId partition) const { return state(partition) >= State::kInherited; }
  // Whether the last catch-up with a result has met a block that it could not get.
  bool was_lacking(PartitionId partition) const;
  // Of the partitions that this node keeps by the current layout.
  BlockGaps gaps() const;
  // Whether the disks return what the index lists (disk_probe.h). If not, gaps() has all
  // partitions.
  std::function<bool()> trusts_disks = [] { return true; };

 private:
  enum class State : uint8_t { kUnchecked, kLacking, kInherited, kComplete };
  struct Check {
    State state = State::kUnchecked;
    Losses losses;
    std::string error;  // of the last catch-up
    bool as_arbiter = false;
  };
  State state(PartitionId partition) const;

  const Topology& topology_;
  SegmentStore& segments_;
  const Coverage& coverage_;
  std::map<PartitionId, Check> checks_;
};

}  // namespace covey
