// Layouts with five replicas (docs/internals/adr/0042-two-failures.md).
#include "gossip/ring/bucket_copies.h"
#include "gossip/ring/columns.h"
#include "gossip/ring/outage.h"
#include "gossip/ring/recovery.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

// A member for each letter, which is its zone.
Layout coded_layout(const Layout* previous, std::string_view zones, uint32_t copies) {
  std::vector<Member> members;
  for (const char zone : zones) {
    Member& member = members.emplace_back();
    member.id.bytes[0] = static_cast<uint8_t>(members.size());
    member.name = "n" + std::to_string(members.size());
    member.zone = std::string(1, zone), member.capacity_bytes = kGiB;
  }
  Layout layout = assign_layout(previous, members, 64, 2, copies).value();
  layout.tolerance = copies == kCopiesMax ? 2 : 1;
  add_bucket_copies(previous != nullptr ? *previous : Layout(), 2, layout);
  number_columns(previous != nullptr ? *previous : Layout(), layout);
  return layout;
}

ServingNodes all_serving(const Layout& layout) {
  ServingNodes serving;
  for (const Member& member : layout.members) serving[member.id];
  return serving;
}

}  // namespace

TEST_CASE("the replicas of 2+1 keep their columns on the way to five replicas and back") {
  for (const char* zones : {"aaaaa", "abcde", "aabbc", "aaabb", "aabbcc", "aabbccdd"}) {
    LayoutState up{.epoch = 1, .current = coded_layout(nullptr, zones, kCopiesDefault)};
    up.next = coded_layout(&up.current, zones, kCopiesMax);
    LayoutState down{.epoch = 3, .current = *up.next};
    down.next = coded_layout(&down.current, zones, kCopiesDefault);
    for (const LayoutState& state : {up, down})
      EXPECT(decode_layout_state(encode_layout_state(state)).value() == state);
    for (PartitionId p = 1; p < 64; ++p)
      for (const NodeId& node : up.current.replicas(p)) {
        EXPECT(column_of(up, p, node) == column_of(up.current, p, node));
        EXPECT(column_of(*down.next, p, node) == column_of(up.current, p, node));
      }
  }
}

TEST_CASE("with five replicas in three zones or more, any zone may fail under either code") {
  for (const std::string_view zones : {"aabbc", "abcde", "aaaabbc", "aabcd", "aaabbbccc"}) {
    const LayoutState state{.current = coded_layout(nullptr, zones, kCopiesMax)};
    for (const char zone : zones) {
      ServingNodes serving = all_serving(state.current);
      for (const Member& member : state.current.members) {
        for (PartitionId p = 0; p < 64; ++p) serving[member.id].gaps.narrow.insert(p);
        if (member.zone == std::string(1, zone)) serving.erase(member.id);
      }
      EXPECT_FALSE(outage_of(state, serving).any());
    }
  }
}

TEST_CASE("two of five may not fail while a replica has narrow stripes") {
  const LayoutState state{.current = coded_layout(nullptr, "abcde", kCopiesMax)};
  ServingNodes serving = all_serving(state.current);
  EXPECT(tolerates_two_failures(state, serving));
  for (auto& [id, node] : serving) node.gaps.narrow = {7};
  EXPECT_FALSE(tolerates_two_failures(state, serving));
  for (const Member& first : state.current.members)
    for (const Member& second : state.current.members) {
      ServingNodes others = serving;
      others.erase(first.id);
      const bool are_narrow = first != second && column_of(state, 7, first.id) < 3 &&
                              column_of(state, 7, second.id) < 3;
      EXPECT(outage_without(state, others, second.id).any() == are_narrow);
    }
}

TEST_CASE("the three replicas that remain of five are needed for full copies") {
  LayoutState state{.current = coded_layout(nullptr, "abcde", kCopiesMax)};
  state.next = coded_layout(&state.current, "abcde", kCopiesDefault);
  for (PartitionId p = 0; p < 64; ++p)
    for (const NodeId& node : state.next->replicas(p)) {
      EXPECT(is_needed_for_blocks(state, p, node));
      EXPECT(!column_of(state, p, node, ErasureCode::kWide));
    }
}

TEST_CASE("a recovery keeps the tolerance only if five nodes are left") {
  for (const size_t lost : {1, 2, 3, 5}) {
    LayoutState state{.epoch = 1, .current = coded_layout(nullptr, "abcdefg", kCopiesMax)};
    state.next = coded_layout(&state.current, "abcdefg", kCopiesDefault);
    std::vector<NodeId> gone;
    for (size_t i = 0; i < lost; ++i) gone.push_back(state.current.members[i].id);
    const LayoutState left = recovered_layout(state, gone, ClusterId()).value();
    EXPECT(left.current.tolerance == (lost <= 2 ? 2 : 1));
    EXPECT(decode_layout_state(encode_layout_state(left)).value() == left);
  }
}
