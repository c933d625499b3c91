// How much each node holds of each partition: the answer to LayoutAsk::kSizes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"

namespace covey {

struct PartitionSize {
  uint64_t bytes = 0;  // approximate; includes objects whose blocks have not arrived yet
  // Older releases report neither of these.
  uint64_t block_bytes = 0, objects = 0;
  // From kToleranceLevel on, as of the node's last count (store/erasure/figures.h).
  uint64_t coded_bytes = 0, column_bytes = 0, unpaired_bytes = 0;
  uint64_t has_wide_stripes = 0;  // 1 unless the node knows that nothing is coded 3+2
};
using PartitionSizes = std::vector<PartitionSize>;
using SizesByNode = std::map<NodeId, PartitionSizes>;

// Varints: `bytes` of all partitions, then each of the other fields in the same way.
std::string encode(const PartitionSizes& sizes);
PartitionSizes decode_partition_sizes(std::string_view bytes, uint32_t partitions);

// The highest figures that any node reports.
PartitionSize full_size(const SizesByNode& sizes, PartitionId partition);

}  // namespace covey
