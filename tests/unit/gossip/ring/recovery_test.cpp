#include "gossip/ring/recovery.h"

#include "tests/unit/test.h"

#include "gossip/ring/columns.h"
#include "gossip/ring/topology.h"

using namespace covey;

namespace {

NodeId member_id(uint8_t n) {
  NodeId id;
  id.bytes[0] = n;
  return id;
}

std::vector<Member> members(std::vector<uint8_t> numbers) {
  std::vector<Member> list;
  for (uint8_t n : numbers)
    list.push_back({member_id(n), "n" + std::to_string(n), "z" + std::to_string(n), kGiB});
  return list;
}

LayoutState state_of_members(std::vector<uint8_t> numbers) {
  LayoutState state;
  state.cluster.bytes[0] = 1;
  state.epoch = 7;
  state.current = *assign_layout(nullptr, members(std::move(numbers)), 64);
  return state;
}

ClusterId other_cluster() {
  ClusterId id;
  id.bytes[0] = 2;
  return id;
}

// As after backups that were taken in the order of the members' numbers.
Rejections backed_up_in_order(uint8_t count) {
  Rejections rejections;
  for (uint8_t older = 1; older < count; ++older)
    for (uint8_t newer = older + 1; newer <= count; ++newer)
      rejections[member_id(older)].push_back(member_id(newer));
  return rejections;
}

LayoutState with_columns(LayoutState state) {
  number_columns(Layout(), state.current);
  return state;
}

LayoutState stored(const Result<LayoutState>& state) {
  REQUIRE(state);
  const auto decoded = decode_layout_state(encode_layout_state(*state));
  REQUIRE(decoded);
  return *decoded;
}

}  // namespace

TEST_CASE("the last of three goes on with everything, under another id and a far epoch") {
  LayoutState old = state_of_members({1, 2, 3});
  std::vector<NodeId> lost{member_id(2), member_id(3)};
  Remains remains = remains_without(old, lost);
  EXPECT(remains.gone == 0u);
  EXPECT(remains.no_quorum == 64u);
  auto next = recovered_layout(old, lost, other_cluster());
  REQUIRE(next);
  EXPECT(next->cluster == other_cluster());
  EXPECT(next->epoch == kRecoveryEpochs);
  EXPECT(next->current.version > old.current.version);
  EXPECT(next->current.short_of_copies() == 0u);
  for (PartitionId p = 0; p < 64; ++p) {
    EXPECT(next->current.replicas(p) == std::vector<NodeId>{member_id(1)});
    EXPECT(next->current.tenure(p, member_id(1)) == old.current.tenure(p, member_id(1)));
  }
  // Who stays follows; who was given up, or went on with the old cluster, does not.
  EXPECT(next->recovers(old, member_id(1)));
  EXPECT(next->recovers(old, member_id(9)));
  EXPECT_FALSE(next->recovers(old, member_id(2)));
  old.epoch = 8;
  EXPECT_FALSE(next->recovers(old, member_id(1)));
  auto back = decode_layout_state(encode_layout_state(*next));
  REQUIRE(back);
  EXPECT(*back == *next);
}

TEST_CASE(
    "of many nodes each partition keeps the replicas that are left, and an empty one begins") {
  LayoutState old = state_of_members({1, 2, 3, 4, 5, 6});
  std::vector<NodeId> lost{member_id(1), member_id(2), member_id(3), member_id(4)};
  Remains remains = remains_without(old, lost);
  EXPECT(remains.gone > 0u);
  EXPECT(remains.no_quorum > 0u);
  auto next = recovered_layout(old, lost, other_cluster());
  REQUIRE(next);
  uint32_t begun = 0;
  for (PartitionId p = 0; p < 64; ++p) {
    std::vector<NodeId> left;
    for (const NodeId& replica : old.current.replicas(p))
      if (!has_node(lost, replica)) left.push_back(replica);
    if (left.empty()) {
      ++begun;
      EXPECT(next->current.replicas(p).size() == 2u);
      EXPECT(next->current.tenure(p, member_id(5)) == next->epoch);
    } else {
      EXPECT(next->current.replicas(p) == left);
      EXPECT(next->current.tenure(p, left[0]) == 0u);
    }
  }
  EXPECT(begun == remains.gone);
  EXPECT(next->current.short_of_copies() > 0u);
  auto back = decode_layout_state(encode_layout_state(*next));
  REQUIRE(back);
  EXPECT(*back == *next);
  // The next change gives every partition its copies, without moving what stands.
  auto full = assign_layout(&next->current, members({5, 6}), 64, next->epoch + 1);
  REQUIRE(full);
  EXPECT(full->short_of_copies() == 0u);
}

TEST_CASE("a change that was under way goes on where both sides have survivors") {
  LayoutState old = state_of_members({1, 2, 3});
  old.next = *assign_layout(&old.current, members({1, 3, 4}), 64, 7);
  auto both = recovered_layout(old, {member_id(2), member_id(3)}, other_cluster());
  REQUIRE(both);
  REQUIRE(both->joint());
  EXPECT(both->current.replicas(0) == std::vector<NodeId>{member_id(1)});
  EXPECT(both->next->replicas(0).size() == 2u);
  auto old_side =
      recovered_layout(old, {member_id(1), member_id(3), member_id(4)}, other_cluster());
  REQUIRE(old_side);
  EXPECT_FALSE(old_side->joint());
  EXPECT(old_side->current.members.front().id == member_id(2));
  auto new_side =
      recovered_layout(old, {member_id(1), member_id(2), member_id(3)}, other_cluster());
  REQUIRE(new_side);
  EXPECT_FALSE(new_side->joint());
  EXPECT(new_side->current.members.front().id == member_id(4));
  EXPECT_FALSE(recovered_layout(old, {member_id(1), member_id(2), member_id(3), member_id(4)},
                                other_cluster()));
}

TEST_CASE("a cluster can be recovered again") {
  LayoutState state = state_of_members({1, 2, 3});
  for (uint8_t i = 1; i <= 40; ++i) {
    ClusterId fresh;
    fresh.bytes[0] = static_cast<uint8_t>(i + 1);
    auto next = recovered_layout(state, {member_id(static_cast<uint8_t>(i + 100))}, fresh);
    REQUIRE(next);
    EXPECT(next->epoch == i * kRecoveryEpochs);
    EXPECT(next->recovers(state, member_id(1)));
    state = *next;
    state.epoch += 5;
  }
  EXPECT(state.former.size() == kFormerClustersMax);
  EXPECT(decode_layout_state(encode_layout_state(state)));
}

TEST_CASE(
    "each partition of restored nodes continues from its newest replica, and no column moves") {
  const LayoutState old = with_columns(state_of_members({1, 2, 3, 4, 5}));
  const LayoutState next = stored(restored_layout(old, {}, other_cluster(), backed_up_in_order(5)));
  REQUIRE(is_restoring(next));
  for (PartitionId p = 0; p < 64; ++p) {
    const std::vector<NodeId> replicas = old.current.replicas(p);
    const NodeId newest = std::ranges::max(replicas);
    EXPECT(next.current.replicas(p) == std::vector{newest});
    EXPECT(next.next->replicas(p) == replicas);
    for (const NodeId& node : replicas) {
      EXPECT((next.tenure(p, node) == old.tenure(p, node)) == (node == newest));
      EXPECT(column_of(next, p, node) == column_of(old, p, node));
    }
  }
}

TEST_CASE("a restored replica keeps its rows unless a remaining data replica is newer") {
  LayoutState old = state_of_members({1, 2, 3});
  const std::vector lost{member_id(3)};
  const Rejections by_the_lost{{member_id(1), lost}}, by_the_second{{member_id(1), {member_id(2)}}};
  EXPECT(
      stored(restored_layout(old, lost, other_cluster(), by_the_lost)).current.replicas(0).size() ==
      2u);
  old.current.members[1].arbiter = true;
  for (const auto& gone : {lost, std::vector<NodeId>()})
    EXPECT(stored(restored_layout(old, gone, other_cluster(), by_the_second))
               .tenure(0, member_id(1)) == old.tenure(0, member_id(1)));
}

TEST_CASE("a second recovery during the refill of restored nodes drops no only copy") {
  const LayoutState old = with_columns(state_of_members({1, 2, 3}));
  const LayoutState refill =
      stored(restored_layout(old, {}, other_cluster(), backed_up_in_order(3)));
  const LayoutState without_newest = stored(recovered_layout(refill, {member_id(3)}, old.cluster));
  const LayoutState again = stored(restored_layout(refill, {}, old.cluster, backed_up_in_order(3)));
  EXPECT(is_restoring(again));
  for (PartitionId p = 0; p < 64; ++p) {
    for (const NodeId& node : {member_id(1), member_id(2)})
      EXPECT(without_newest.tenure(p, node) == refill.tenure(p, node));
    EXPECT(again.next->replicas(p) == old.current.replicas(p));
    EXPECT(again.next->columns[p] == old.current.columns[p]);
  }
}

TEST_CASE("a recovery during a change that moves data is no refill of restored nodes") {
  LayoutState old = state_of_members({1, 2, 3, 4, 5, 6});
  old.next = *assign_layout(&old.current, members({1, 2, 3, 4, 6}), 64, old.epoch);
  const LayoutState next =
      stored(recovered_layout(old, {member_id(5), member_id(6)}, other_cluster()));
  REQUIRE(next.current.members == next.next->members);
  EXPECT_FALSE(is_restoring(next));
}
