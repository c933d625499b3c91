// Room: how much user data a layout can hold. The first full node is the limit. Pure.
//
// New data is expected to spread over the partitions in proportion to `weights`, one number for
// each. Without weights it spreads evenly.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gossip/ring/layout.h"

namespace covey {

struct Room {
  uint64_t bytes = 0;     // of objects, each counted once
  size_t full_first = 0;  // the member that is full first
};
// `bytes` has for each member how much it can store: its capacity, or its free space. nullopt: no
// member has a partition.
std::optional<Room> room_of(const Layout& layout, const std::vector<uint64_t>& bytes,
                            const std::vector<uint64_t>& weights = {});
std::optional<Room> room_of(const Layout& layout);  // with the members' capacities
std::optional<Room> weighted_room(const Layout& layout, const std::vector<uint64_t>& weights);

// The room after adding one more box of the usual size, in the zone where it adds most.
struct Growth {
  uint64_t capacity_bytes = 0;  // of the new box: the median of the data nodes
  std::string zone;             // empty: a new zone
  uint64_t bytes = 0;           // the room with that box
};
// Computes a layout for each zone: up to some tens of milliseconds. nullopt: there is no layout.
std::optional<Growth> one_more_box(const Layout& layout, const std::vector<uint64_t>& weights = {});

// A box that is alone in its zone and has a copy of everything, because there are no more zones
// than copies, while the other zones share theirs among several boxes.
struct LoneBox {
  size_t member = 0;
  uint64_t without_bytes = 0;  // the room if this box were not the limit
};
// nullopt: there is no such box, or the other boxes are full as early.
std::optional<LoneBox> lone_box(const Layout& layout);

}  // namespace covey
