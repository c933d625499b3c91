// What the cluster can still take, with its copies and zones, for `covey status`. Pure.
#pragma once

#include <optional>
#include <vector>

#include "admin/health.h"
#include "gossip/ring/room.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

// How much more of objects it takes, if their sizes are like those of the objects there are.
uint64_t room_on(const BoxSpace& box);

// How much each member can still take; of those that do not answer what they said last.
std::vector<uint64_t> free_bytes(const Layout& layout, const std::vector<NodeView>& nodes);

// The weights for gossip/ring/room.h: each bucket is expected to grow in proportion to its size.
std::vector<uint64_t> partition_weights(const Layout& layout, const Sizes& sizes);

// nullopt: rebalancing would gain little.
std::optional<Problem> imbalance_problem(const Layout& layout, const std::vector<NodeView>& nodes,
                                         const std::vector<uint64_t>& weights);

// nullopt while no member holds anything.
std::optional<api::Room> cluster_room(const Layout& layout, const std::vector<NodeView>& nodes,
                                      const std::optional<Growth>& growth,
                                      const std::vector<uint64_t>& weights = {});

}  // namespace covey
