#include "gossip/ring/balance.h"

#include <algorithm>
#include <set>

#include "gossip/ring/room.h"
#include "gossip/ring/topology.h"
#include "tests/sim/sim_rng.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

// `zones` has a letter for each member.
std::vector<Member> sized_members(const std::vector<uint64_t>& gib,
                                  std::string_view zones = "abcdef") {
  std::vector<Member> members;
  for (size_t i = 0; i < gib.size(); ++i) {
    members.push_back({{}, "n" + std::to_string(i), std::string(1, zones[i]), gib[i] * kGiB});
    members.back().id.bytes[0] = static_cast<uint8_t>(i + 1);
  }
  return members;
}

// One bucket in eight different partitions, whose sizes differ by up to 2 %.
std::vector<uint64_t> one_bucket_sizes(SimRng& rng) {
  std::vector<uint64_t> sizes(256);
  while (std::ranges::count(sizes, 0) > 248) {
    const uint64_t p = rng.below(256);
    if (p != buckets_partition(256)) sizes[p] = 100 * kMiB + rng.below(2 * kMiB);
  }
  return sizes;
}

uint64_t usable_percent(const Layout& layout, const std::vector<uint64_t>& sizes) {
  return weighted_room(layout, sizes).value_or(Room()).bytes * 100 /
         room_of(layout).value_or(Room{1}).bytes;
}

std::set<std::string> zones_with(const Layout& layout, PartitionId p) {
  std::set<std::string> zones;
  for (const uint16_t member : layout.assignment[p]) zones.insert(layout.members[member].zone);
  return zones;
}

}  // namespace

TEST_CASE("an existing bucket can use most of the capacity once it is balanced") {
  SimRng rng(1);
  for (const auto& members : {sized_members({8, 8, 8, 8}), sized_members({4, 6, 8, 12, 15}),
                              sized_members({4, 4, 8, 8, 16})}) {
    const Layout current = assign_layout(nullptr, members, 256).value();
    for (int bucket = 0; bucket < 100; ++bucket) {
      const BalanceInput input{one_bucket_sizes(rng)};
      Layout next = current;
      balance_layout(current, input, next);
      EXPECT(usable_percent(next, input.sizes) >= 85);
      Layout again = next;
      EXPECT_FALSE(balance_layout(next, input, again));
      EXPECT(again == next);
    }
  }
}

TEST_CASE("a small node that joins takes its share of a bucket, and no other node fetches any") {
  SimRng rng(2);
  const Layout current = assign_layout(nullptr, sized_members({8, 8, 8}), 256).value();
  const Layout joined = assign_layout(&current, sized_members({8, 8, 8, 4}), 256, 7).value();
  for (int bucket = 0; bucket < 100; ++bucket) {
    const BalanceInput input{.sizes = one_bucket_sizes(rng), .epoch = 7};
    Layout next = joined;
    balance_layout(current, input, next);
    EXPECT(usable_percent(next, input.sizes) >= 95);
    for (PartitionId p = 0; p < 256; ++p)
      for (const NodeId& node : next.replicas(p))
        EXPECT(next.tenure(p, node) == (current.find(node) != nullptr ? 0U : 7U));
  }
}

TEST_CASE("balancing keeps zones and arbiters, and the next assignment keeps its result") {
  SimRng rng(3);
  int balanced = 0;
  for (int round = 0; round < 24; ++round) {
    auto members = sized_members({4, 6, 8, 12, 15, 5}, round % 3 == 0 ? "aabbab" : "aabbcc");
    members.back().arbiter = round % 2 == 0;
    const Layout current = assign_layout(nullptr, members, 256).value();
    Layout next = current;
    balanced += balance_layout(current, {one_bucket_sizes(rng)}, next) ? 1 : 0;
    const Layout later = assign_layout(&next, members, 256).value();
    for (PartitionId p = 0; p < 256; ++p) {
      EXPECT(zones_with(next, p).size() >= zones_with(current, p).size());
      EXPECT((next.arbiter(p) != nullptr) == members.back().arbiter);
      EXPECT(std::ranges::is_permutation(next.assignment[p], later.assignment[p]));
    }
  }
  EXPECT(balanced >= 12);
}

TEST_CASE("nothing is balanced without free space, or with too little data") {
  SimRng rng(4);
  const Layout current = assign_layout(nullptr, sized_members({4, 6, 8, 12, 15}), 256).value();
  for (int bucket = 0; bucket < 20; ++bucket) {
    Layout next = current;
    EXPECT_FALSE(balance_layout(
        current, {one_bucket_sizes(rng), std::vector<uint64_t>(5, 99 * kMiB)}, next));
  }
  EXPECT_FALSE(significant_sizes(current, one_bucket_sizes(rng)).empty());
  EXPECT(significant_sizes(current, std::vector<uint64_t>(256, kKiB)).empty());
}

}  // namespace covey
