#include "gossip/ring/room.h"

#include "gossip/ring/bucket_id.h"
#include "gossip/ring/topology.h"
#include "tests/sim/sim_rng.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr uint64_t kTib = 1024 * kGiB;

struct Box {
  const char* zone;
  uint64_t tib;
};

Layout layout_of(const std::vector<Box>& boxes) {
  std::vector<Member> members;
  for (const Box& box : boxes) {
    Member member;
    member.id.bytes[0] = static_cast<uint8_t>(members.size() + 1);
    member.name = "n" + std::to_string(members.size() + 1);
    member.zone = box.zone;
    member.capacity_bytes = box.tib * kTib;
    members.push_back(member);
  }
  auto layout = assign_layout(nullptr, members, 256);
  REQUIRE(layout.has_value());
  return *layout;
}

// In tenths of a TiB, rounded: shares are even to a few percent.
uint64_t tenths(uint64_t bytes) { return (bytes * 10 + kTib / 2) / kTib; }

}  // namespace

TEST_CASE("three boxes hold what one of them does, and the smallest is full first") {
  EXPECT(tenths(room_of(layout_of({{"a", 1}}))->bytes) == 10);
  EXPECT(tenths(room_of(layout_of({{"a", 1}, {"b", 1}, {"c", 1}}))->bytes) == 10);
  Layout uneven = layout_of({{"a", 4}, {"b", 1}, {"c", 4}});
  EXPECT(tenths(room_of(uneven)->bytes) == 10);
  EXPECT(uneven.members[room_of(uneven)->full_first].name == "n2");
  EXPECT_FALSE(room_of(Layout()).has_value());
}

TEST_CASE("a new bucket alone can use most of the capacity") {
  SimRng rng(1);
  for (const Layout& layout : {layout_of({{"a", 8}, {"b", 8}, {"c", 8}, {"d", 8}}),
                               layout_of({{"a", 4}, {"b", 6}, {"c", 8}, {"d", 12}, {"e", 15}}),
                               layout_of({{"a", 4}, {"b", 4}, {"c", 8}, {"d", 8}, {"e", 16}})}) {
    const uint64_t shard_bytes = room_of(layout)->bytes / 100 * 85 / 8;
    for (int bucket = 0; bucket < 50; ++bucket) {
      const BucketId id = choose_bucket_id(layout, 8, [&] { return rng.id<BucketId>(); });
      std::vector<uint64_t> stored(layout.members.size());
      for (uint32_t shard = 0; shard < 8; ++shard) {
        const PartitionId partition = shard_partition(id, shard, layout.partitions());
        EXPECT(partition != buckets_partition(layout.partitions()));
        for (const uint16_t member : layout.assignment[partition]) stored[member] += shard_bytes;
      }
      for (size_t i = 0; i < stored.size(); ++i)
        EXPECT(stored[i] <= layout.members[i].capacity_bytes);
    }
  }
}

TEST_CASE("what is free counts in proportion to the partitions of a box") {
  Layout six = layout_of({{"a", 1}, {"a", 1}, {"b", 1}, {"b", 1}, {"c", 1}, {"c", 1}});
  EXPECT(tenths(room_of(six)->bytes) == 20);
  std::vector<uint64_t> free(6, kTib);
  free[3] = kTib / 4;
  auto left = room_of(six, free);
  EXPECT(tenths(left->bytes) == 5);
  EXPECT(left->full_first == 3);
}

TEST_CASE("a lone box that has to hold everything is found before it is full") {
  Layout layout = layout_of({{"a", 1}, {"a", 1}, {"b", 1}, {"c", 1}, {"c", 1}});
  auto lone = lone_box(layout);
  REQUIRE(lone.has_value());
  EXPECT(layout.members[lone->member].zone == "b");
  EXPECT(tenths(lone->without_bytes) == 20);
  EXPECT(tenths(room_of(layout)->bytes) == 10);
  // The next box belongs there.
  auto more = one_more_box(layout);
  REQUIRE(more.has_value());
  EXPECT(more->zone == "b");
  EXPECT(tenths(more->bytes) == 20);
}

TEST_CASE("no box is called lone where the others are full as early, or zones can be chosen") {
  EXPECT_FALSE(lone_box(layout_of({{"a", 1}, {"b", 1}, {"c", 1}})).has_value());
  EXPECT_FALSE(lone_box(layout_of({{"a", 1}, {"a", 1}, {"a", 1}, {"a", 1}})).has_value());
  EXPECT_FALSE(lone_box(layout_of({{"a", 1}, {"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}})).has_value());
}

TEST_CASE("one more box of the usual size") {
  auto more = one_more_box(layout_of({{"a", 2}, {"a", 2}, {"a", 2}}));
  REQUIRE(more.has_value());
  EXPECT(more->capacity_bytes == 2 * kTib);
  EXPECT(more->bytes > 2 * kTib);
}

}  // namespace covey
