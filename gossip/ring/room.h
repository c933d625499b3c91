// Room: how much user data a layout can hold. Keys are spread evenly over the partitions, so every
// box fills in proportion to its number of partitions, and the first full box is the limit. Pure.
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
std::optional<Room> room_of(const Layout& layout, const std::vector<uint64_t>& bytes);
std::optional<Room> room_of(const Layout& layout);  // with the members' capacities
// The same for data that is spread evenly over these partitions only. One may be listed twice.
std::optional<Room> room_in(const Layout& layout, const std::vector<PartitionId>& partitions);

// The room after adding one more box of the usual size, in the zone where it adds most.
struct Growth {
  uint64_t capacity_bytes = 0;  // of the new box: the median of the data nodes
  std::string zone;             // empty: a new zone
  uint64_t bytes = 0;           // the room with that box
};
// Computes a layout for each zone: up to some tens of milliseconds. nullopt: there is no layout.
std::optional<Growth> one_more_box(const Layout& layout);

// A box that is alone in its zone and has a copy of everything, because there are no more zones
// than copies, while the other zones share theirs among several boxes.
struct LoneBox {
  size_t member = 0;
  uint64_t without_bytes = 0;  // the room if this box were not the limit
};
// nullopt: there is no such box, or the other boxes are full as early.
std::optional<LoneBox> lone_box(const Layout& layout);

}  // namespace covey
