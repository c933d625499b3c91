#include "gossip/ring/bucket_copies.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "gossip/ring/topology.h"
#include "proto/protocol.h"

namespace covey {
namespace {

// Of three zones or more any one may be lost, so none gets a majority of the replicas. Of two, one
// always has it.
constexpr size_t kZonesThatSpread = 3;
constexpr uint32_t kPerZoneMax = kBucketCopies / 2;

using Zones = std::map<std::string_view, uint32_t>;

}  // namespace

uint32_t bucket_copies(const std::vector<Member>& members) {
  Zones zones;
  bool has_arbiter = false;  // a partition has one at most
  for (const Member& member : members)
    if (!member.arbiter || !std::exchange(has_arbiter, true)) ++zones[member.zone];
  uint32_t room = 0;
  for (const auto& [zone, size] : zones)
    room += zones.size() < kZonesThatSpread ? size : std::min(size, kPerZoneMax);
  if (room >= kBucketCopies) return kBucketCopies;
  return std::min<uint32_t>(kCopiesDefault, static_cast<uint32_t>(members.size()));
}

void add_bucket_copies(const Layout& before, uint32_t epoch, Layout& layout) {
  const PartitionId buckets = buckets_partition(layout.partitions());
  const uint32_t wanted = bucket_copies(layout.members);
  std::vector<uint16_t>& replicas = layout.assignment[buckets];
  std::vector<uint16_t> order;  // who may be added: replicas of before come first
  for (const NodeId& old : before.replicas(buckets))
    if (const Member* stays = layout.find(old))
      order.push_back(static_cast<uint16_t>(stays - layout.members.data()));
  for (size_t i = 0; i < layout.members.size(); ++i) order.push_back(static_cast<uint16_t>(i));
  Zones in_zone;
  for (uint16_t member : replicas) ++in_zone[layout.members[member].zone];
  // Zones get their second replica when each has one, and so on.
  for (uint32_t most = 1; replicas.size() < wanted; ++most)
    for (uint16_t member : order) {
      const Member& node = layout.members[member];
      const bool has = std::find(replicas.begin(), replicas.end(), member) != replicas.end();
      if (has || node.arbiter || in_zone[node.zone] >= most || replicas.size() == wanted) continue;
      replicas.push_back(member);
      layout.since[buckets].push_back(before.tenure(buckets, node.id).value_or(epoch));
      ++in_zone[node.zone];
    }
}

bool lacks_bucket_copies(const LayoutState& state) {
  const Layout& layout = state.current;
  return state.level >= kBucketCopiesLevel &&
         layout.assignment[buckets_partition(layout.partitions())].size() <
             bucket_copies(layout.members);
}

}  // namespace covey
