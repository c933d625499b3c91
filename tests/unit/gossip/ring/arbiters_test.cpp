#include "gossip/ring/arbiters.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/limits.h"
#include "gossip/ring/bucket_copies.h"
#include "gossip/ring/columns.h"
#include "gossip/ring/layout.h"
#include "gossip/ring/recovery.h"
#include "gossip/ring/room.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr uint32_t kRolePartitions = 64;

// A letter for each box: its zone, in capitals for an arbiter. Data nodes are 1,000 times as large.
Layout layout_of_boxes(const std::string& boxes, const Layout* previous = nullptr) {
  std::vector<Member> members;
  for (const char box : boxes) {
    Member& member = members.emplace_back();
    member.id.bytes[0] = static_cast<uint8_t>(members.size());
    member.name = "n" + std::to_string(members.size());
    member.arbiter = box < 'a';
    member.zone = std::string(1, static_cast<char>(box | ' '));
    member.capacity_bytes = member.arbiter ? kGiB : 1000 * kGiB;
  }
  Layout layout = *assign_layout(previous, std::move(members), kRolePartitions);
  add_bucket_copies(previous != nullptr ? *previous : Layout(), 0, layout);
  return layout;
}

LayoutState change_of_boxes(const std::string& from, const std::string& to) {
  LayoutState state;
  state.epoch = 2;
  state.current = layout_of_boxes(from);
  state.next = layout_of_boxes(to, &state.current);
  return state;
}

}  // namespace

TEST_CASE("each partition has one arbiter, which comes last, and survives the loss of any zone") {
  for (const char* boxes : {"abC", "Cab", "aabbC", "aabC", "abcD", "aabbCD", "abcABC"}) {
    LayoutState state;
    state.current = layout_of_boxes(boxes);
    for (PartitionId p = 0; p < kRolePartitions; ++p) {
      const ReplicaSets sets = replica_sets(state, p);
      REQUIRE(sets.arbiter == sets.all().back());
      std::map<std::string, size_t> zones;
      for (const NodeId& node : sets.current) ++zones[state.current.find(node)->zone];
      for (const auto& [zone, replicas] : zones) EXPECT(2 * replicas < sets.current.size());
    }
    EXPECT(block_copies(state.current) == 2);
  }
}

TEST_CASE("an arbiter does not limit the room, unless data nodes are missing") {
  EXPECT(room_of(layout_of_boxes("abC"))->bytes == 1000 * kGiB);
  EXPECT(room_of(layout_of_boxes("aabbC"))->bytes == 2000 * kGiB);
  EXPECT_FALSE(lone_box(layout_of_boxes("abC")));
  for (const char* boxes : {"C", "aC", "aBC"}) {
    EXPECT(layout_of_boxes(boxes).arbiter(1) == nullptr);
    EXPECT(room_of(layout_of_boxes(boxes))->bytes == kGiB);
  }
}

TEST_CASE("a second arbiter takes half of the partitions, and no data moves") {
  const LayoutState state = change_of_boxes("aabbC", "aabbCD");
  std::map<NodeId, uint32_t> shares;
  for (PartitionId p = 1; p < kRolePartitions; ++p) {
    EXPECT(replica_sets(state, p).data_nodes().size() == 2);
    ++shares[state.next->arbiter(p)->id];
  }
  for (const auto& [arbiter, share] : shares) EXPECT(share >= kRolePartitions / 2 - 1);
}

TEST_CASE("a change of a role is a change of each partition, and waits for all its data nodes") {
  for (const auto& [from, to] : {std::pair("abc", "abC"), std::pair("abC", "abc")}) {
    const LayoutState state = change_of_boxes(from, to);
    const std::vector<Member>& members = state.next->members;
    EXPECT(replica_sets(state, 1).changes());
    EXPECT(replica_sets(state, 1).keeps_blocks(members[2].id));
    for (const Member& member : members)
      EXPECT(is_needed_for_blocks(state, 1, member.id) == !member.arbiter);
  }
}

TEST_CASE("roles keep their byte form, with and without columns; nothing is coded beside them") {
  LayoutState state = change_of_boxes("abc", "abC");
  state.gateways.push_back({NodeId(), "gpu"});
  EXPECT(decode_layout_state(encode_layout_state(state)).value() == state);
  number_columns(Layout(), state.current);
  number_columns(state.current, *state.next);
  EXPECT(decode_layout_state(encode_layout_state(state)).value() == state);
  EXPECT_FALSE(column_of(state, 1, state.current.members[0].id));
  EXPECT(column_of(state, 1, state.current.members[2].id));  // it need not fetch the rest
}

TEST_CASE("an arbiter beside one of two sites is told of, and one in the only room is not") {
  for (const auto& [boxes, is_told] : {std::pair("abA", true), {"abC", false}, {"aaA", false}}) {
    const Layout layout = layout_of_boxes(boxes);
    EXPECT(shares_zone_with_data(layout, layout.members[2]) == is_told);
  }
}

TEST_CASE("an arbiter that is left alone has no bodies") {
  LayoutState state;
  state.current = layout_of_boxes("abC");
  const std::vector<Member>& members = state.current.members;
  EXPECT(remains_without(state, {members[0].id, members[1].id}).no_bodies == kRolePartitions);
  EXPECT(remains_without(state, {members[0].id, members[2].id}).no_bodies == 0);
}
