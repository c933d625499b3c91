// PartitionChanges: counts what was done to each partition's rows since this process started.
// Equal counts mean unchanged rows.
#pragma once

#include <cstdint>
#include <vector>

#include "base/core/ids.h"

namespace covey {

class PartitionChanges {
 public:
  uint64_t of(PartitionId partition) const {
    return partition < counts_.size() ? counts_[partition].all : 0;
  }
  uint64_t tombstones(PartitionId partition) const {
    return partition < counts_.size() ? counts_[partition].tombstones : 0;
  }
  void add(PartitionId partition) { ++at(partition).all; }
  void add_tombstone(PartitionId partition) { ++at(partition).tombstones; }

 private:
  struct Counts {
    uint64_t all = 0, tombstones = 0;
  };
  Counts& at(PartitionId partition) {
    if (partition >= counts_.size()) counts_.resize(partition + 1);
    return counts_[partition];
  }

  std::vector<Counts> counts_;
};

}  // namespace covey
