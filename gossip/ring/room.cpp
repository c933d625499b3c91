#include "gossip/ring/room.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "gossip/ring/arbiters.h"

namespace covey {
namespace {

constexpr size_t kZonesTriedMax = 8;

std::vector<uint64_t> capacities(const Layout& layout) {
  std::vector<uint64_t> bytes;
  for (const Member& member : layout.members) bytes.push_back(member.capacity_bytes);
  return bytes;
}

std::vector<PartitionId> every_partition(const Layout& layout) {
  std::vector<PartitionId> partitions(layout.partitions());
  std::iota(partitions.begin(), partitions.end(), 0);
  return partitions;
}

// Of how many partitions each member keeps the objects. What the buckets' partition has beyond
// `copies` is for their rows (bucket_copies.h).
std::vector<uint64_t> held(const Layout& layout, const std::vector<PartitionId>& partitions) {
  std::vector<uint64_t> held(layout.members.size());
  for (const PartitionId p : partitions) {
    const std::vector<uint16_t>& replicas = layout.assignment[p];
    for (size_t i = 0; i < std::min<size_t>(replicas.size(), layout.copies); ++i)
      if (&layout.members[replicas[i]] != layout.arbiter(p)) ++held[replicas[i]];
  }
  return held;
}

std::set<std::string> zones_of(const Layout& layout) {
  std::set<std::string> zones;
  for (const Member& member : data_members(layout.members)) zones.insert(member.zone);
  return zones;
}

std::optional<Room> room_with(const Layout& layout, const std::vector<PartitionId>& partitions,
                              const std::vector<uint64_t>& bytes) {
  std::optional<Room> room;
  const std::vector<uint64_t> counts = held(layout, partitions);
  for (size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] == 0) continue;
    const uint64_t fits = bytes[i] / counts[i] * partitions.size();
    if (!room || fits < room->bytes) room = Room{fits, i};
  }
  return room;
}

}  // namespace

std::optional<Room> room_of(const Layout& layout, const std::vector<uint64_t>& bytes) {
  return room_with(layout, every_partition(layout), bytes);
}

std::optional<Room> room_in(const Layout& layout, const std::vector<PartitionId>& partitions) {
  return room_with(layout, partitions, capacities(layout));
}

std::optional<Room> room_of(const Layout& layout) { return room_of(layout, capacities(layout)); }

std::optional<Growth> one_more_box(const Layout& layout) {
  std::vector<uint64_t> sizes;
  for (const Member& member : data_members(layout.members)) sizes.push_back(member.capacity_bytes);
  if (sizes.empty()) return std::nullopt;
  std::nth_element(sizes.begin(), sizes.begin() + static_cast<ptrdiff_t>(sizes.size() / 2),
                   sizes.end());
  std::optional<Growth> best;
  const std::set<std::string> known = zones_of(layout);
  std::vector<std::string> zones(known.begin(), known.end());
  zones.resize(std::min(zones.size(), kZonesTriedMax));
  zones.emplace_back();
  for (const std::string& zone : zones) {
    Member box;
    box.id.bytes.fill(0xff);
    box.name = "\xff";  // nobody's
    box.zone = zone;
    box.capacity_bytes = sizes[sizes.size() / 2];
    std::vector<Member> members = layout.members;
    members.push_back(box);
    auto grown = assign_layout(&layout, std::move(members), layout.partitions());
    auto room = grown ? room_of(*grown) : std::nullopt;
    // Shares are even to a few percent only.
    if (room && (!best || room->bytes > best->bytes + best->bytes / 20))
      best = Growth{box.capacity_bytes, zone, room->bytes};
  }
  return best;
}

std::optional<LoneBox> lone_box(const Layout& layout) {
  const std::set<std::string> zones = zones_of(layout);
  auto room = room_of(layout);
  if (!room || zones.size() < 2 || zones.size() > block_copies(layout)) return std::nullopt;
  const Member& first = layout.members[room->full_first];
  const auto same_zone =
      std::ranges::count(data_members(layout.members), first.zone, &Member::zone);
  if (same_zone > 1 ||
      held(layout, every_partition(layout))[room->full_first] < layout.partitions())
    return std::nullopt;
  std::vector<uint64_t> bytes = capacities(layout);
  bytes[room->full_first] = UINT64_MAX;
  const uint64_t without = room_of(layout, bytes)->bytes;
  // Boxes differ a little, and so do their shares.
  if (without / 10 * 9 <= room->bytes) return std::nullopt;
  return LoneBox{room->full_first, without};
}

}  // namespace covey
