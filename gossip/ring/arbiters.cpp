#include "gossip/ring/arbiters.h"

#include <algorithm>
#include <tuple>

namespace covey {
namespace {

size_t replicas_in_zone(const Layout& layout, PartitionId partition, const std::string& zone) {
  return static_cast<size_t>(std::ranges::count_if(
      layout.assignment[partition], [&](uint16_t m) { return layout.members[m].zone == zone; }));
}

}  // namespace

std::vector<Member> data_members(const std::vector<Member>& members) {
  std::vector<Member> data = members;
  std::erase_if(data, [](const Member& member) { return member.arbiter; });
  return data;
}

void add_arbiters(const Layout* previous, Layout& layout) {
  std::vector<uint16_t> arbiters;
  for (size_t m = 0; m < layout.members.size(); ++m)
    if (layout.members[m].arbiter) arbiters.push_back(static_cast<uint16_t>(m));
  const size_t share = (layout.partitions() + arbiters.size() - 1) / arbiters.size();
  std::vector<size_t> held(layout.members.size());
  std::vector<bool> has_one(layout.partitions());
  // Those that stay are counted first. Else a new arbiter's share would not come from the fullest.
  for (const bool only_stays : {true, false})
    for (PartitionId p = 0; p < layout.partitions(); ++p) {
      const auto stays = [&](uint16_t m) {
        return previous != nullptr && previous->tenure(p, layout.members[m].id) && held[m] < share;
      };
      const uint16_t best = std::ranges::min(arbiters, {}, [&](uint16_t m) {
        return std::tuple(replicas_in_zone(layout, p, layout.members[m].zone), !stays(m), held[m]);
      });
      if (has_one[p] || (only_stays && !stays(best))) continue;
      layout.assignment[p].push_back(best);
      ++held[best], has_one[p] = true;
    }
}

uint32_t block_copies(const Layout& layout) {
  for (PartitionId p = 0; p < layout.partitions(); ++p)
    if (layout.arbiter(p) != nullptr) return kCopiesBesideArbiter;
  return layout.copies;
}

bool shares_zone_with_data(const Layout& layout, const Member& arbiter) {
  for (PartitionId p = 0; p < layout.partitions(); ++p) {
    const Member* own = layout.arbiter(p);
    if (own == nullptr || own->id != arbiter.id) continue;
    const size_t beside = replicas_in_zone(layout, p, arbiter.zone);
    if (2 * beside > layout.assignment[p].size() && beside < layout.assignment[p].size())
      return true;
  }
  return false;
}

}  // namespace covey
