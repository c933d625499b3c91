#include "gossip/ring/room.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "gossip/ring/arbiters.h"
#include "gossip/ring/balance.h"

namespace covey {
namespace {

constexpr size_t kZonesTriedMax = 8;

std::vector<uint64_t> capacities(const Layout& layout) {
  std::vector<uint64_t> bytes;
  for (const Member& member : layout.members) bytes.push_back(member.capacity_bytes);
  return bytes;
}

// The weight of the partitions whose objects each member keeps. What the buckets' partition has
// beyond `copies` is for their rows (bucket_copies.h).
std::vector<uint64_t> held(const Layout& layout, const std::vector<uint64_t>& weights) {
  std::vector<uint64_t> held(layout.members.size());
  for (PartitionId p = 0; p < layout.partitions(); ++p) {
    const uint64_t weight = weights.empty() ? 1 : weights[p];
    if (weight == 0) continue;
    const std::vector<uint16_t>& replicas = layout.assignment[p];
    for (size_t i = 0; i < std::min<size_t>(replicas.size(), layout.copies); ++i)
      if (&layout.members[replicas[i]] != layout.arbiter(p)) held[replicas[i]] += weight;
  }
  return held;
}

std::set<std::string> zones_of(const Layout& layout) {
  std::set<std::string> zones;
  for (const Member& member : data_members(layout.members)) zones.insert(member.zone);
  return zones;
}

}  // namespace

std::optional<Room> room_of(const Layout& layout, const std::vector<uint64_t>& bytes,
                            const std::vector<uint64_t>& weights) {
  std::optional<Room> room;
  const std::vector<uint64_t> shares = held(layout, weights);
  const __uint128_t total =
      weights.empty() ? layout.partitions() : std::reduce(weights.begin(), weights.end());
  for (size_t i = 0; i < shares.size(); ++i) {
    if (shares[i] == 0) continue;
    const auto fits =
        static_cast<uint64_t>(std::min<__uint128_t>(bytes[i] * total / shares[i], UINT64_MAX));
    if (!room || fits < room->bytes) room = Room{fits, i};
  }
  return room;
}

std::optional<Room> weighted_room(const Layout& layout, const std::vector<uint64_t>& weights) {
  return room_of(layout, capacities(layout), weights);
}

std::optional<Room> room_of(const Layout& layout) { return room_of(layout, capacities(layout)); }

std::optional<Growth> one_more_box(const Layout& layout, const std::vector<uint64_t>& weights) {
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
    auto grown = assign_layout(&layout, std::move(members), layout.partitions(), 0,
                               std::max(layout.copies, kCopiesDefault));
    if (grown) balance_layout(layout, {weights}, *grown);
    auto room = grown ? weighted_room(*grown, weights) : std::nullopt;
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
  if (same_zone > 1 || held(layout, {})[room->full_first] < layout.partitions())
    return std::nullopt;
  std::vector<uint64_t> bytes = capacities(layout);
  bytes[room->full_first] = UINT64_MAX;
  const uint64_t without = room_of(layout, bytes)->bytes;
  // Boxes differ a little, and so do their shares.
  if (without / 10 * 9 <= room->bytes) return std::nullopt;
  return LoneBox{room->full_first, without};
}

}  // namespace covey
