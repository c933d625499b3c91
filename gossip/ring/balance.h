// Balancing by bytes. assign_layout() gives each member its share of the partitions, but a large
// bucket lies in only a few of them. Balancing exchanges replicas of heavy and light partitions.
// Each member keeps its number of replicas, so assign_layout() preserves the result. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "gossip/ring/layout.h"

namespace covey {

// Less data than this fraction of the capacity says little about how the cluster will fill.
inline constexpr double kBalanceFromFill = 0.01;

// Returns `sizes`, the bytes of each partition, or nothing if they are too small to plan with.
std::vector<uint64_t> significant_sizes(const Layout& layout, std::vector<uint64_t> sizes,
                                        double from_fill = kBalanceFromFill);

struct BalanceInput {
  std::vector<uint64_t> sizes;            // of each partition; empty: nothing is balanced
  std::vector<uint64_t> free_bytes = {};  // of each member of `next`; empty: unlimited
  uint32_t epoch = 0;                     // the tenure of new replicas
};
// Changes `next`, the successor of `current`, if that gains at least 5 % of usable capacity.
// Returns whether it did. The caller numbers the columns afterwards.
bool balance_layout(const Layout& current, const BalanceInput& input, Layout& next);

}  // namespace covey
