// PartitionChanges: counts what was done to each partition's rows since this process started.
// Equal counts mean unchanged rows.
#pragma once

#include <cstdint>
#include <vector>

#include "store/register/messages.h"

namespace covey {

class PartitionChanges {
 public:
  uint64_t of(PartitionId partition) const {
    return partition < counts_.size() ? counts_[partition] : 0;
  }
  void add(PartitionId partition) {
    if (partition >= counts_.size()) counts_.resize(partition + 1);
    ++counts_[partition];
  }

 private:
  std::vector<uint64_t> counts_;
};

}  // namespace covey
