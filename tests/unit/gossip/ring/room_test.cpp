#include "gossip/ring/room.h"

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
