#include "gossip/ring/columns.h"

#include "gossip/ring/bucket_copies.h"
#include "gossip/ring/recovery.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

NodeId box_id(uint8_t number) {
  NodeId id;
  id.bytes[0] = number;
  return id;
}

Layout layout_with_columns(const Layout* previous, const std::vector<uint8_t>& boxes) {
  std::vector<Member> members;
  for (const uint8_t box : boxes)
    members.push_back({box_id(box), "n" + std::to_string(box), "z" + std::to_string(box), kGiB});
  Layout layout = *assign_layout(previous, std::move(members), 64);
  add_bucket_copies(previous ? *previous : Layout(), 0, layout);
  number_columns(previous ? *previous : Layout(), layout);
  return layout;
}

}  // namespace

TEST_CASE("a replica keeps its column through every change, and the layout its byte form") {
  LayoutState state;
  state.epoch = 1;
  state.current = layout_with_columns(nullptr, {1, 2, 3});
  const std::vector<std::vector<uint8_t>> steps = {{1, 2, 4}, {1, 2, 4, 5}, {1, 2, 4, 5, 6},
                                                   {2, 5, 7}, {2, 5},       {2, 5, 8}};
  for (const std::vector<uint8_t>& boxes : steps) {
    state.next = layout_with_columns(&state.current, boxes);
    EXPECT(decode_layout_state(encode_layout_state(state)).value() == state);
    for (PartitionId p = 0; p < 64; ++p) {
      const ReplicaSets sets = replica_sets(state, p);
      for (const NodeId& node : sets.next) {
        const auto before = column_of(state.current, p, node),
                   then = column_of(*state.next, p, node);
        const bool stays = has_node(sets.current, node);
        EXPECT(then.has_value() == (sets.next.size() == kCopiesDefault));
        if (before && then) EXPECT(before == then);
        EXPECT(column_of(state, p, node) == (stays && !before ? std::nullopt : then));
        EXPECT(is_needed_for_blocks(state, p, node) == (!stays || before != then));
      }
    }
    state.current = *std::exchange(state.next, std::nullopt);
  }
}

TEST_CASE("two replicas with one column are no layout") {
  LayoutState state;
  state.epoch = 1;
  state.current = layout_with_columns(nullptr, {1, 2, 3});
  state.current.columns[5] = {0, 2, 2};
  EXPECT(decode_layout_state(encode_layout_state(state)).is(ErrorCode::kCorrupt));
}

TEST_CASE("after a recovery only partitions that still have three replicas have columns") {
  LayoutState state;
  state.epoch = 1;
  state.current = layout_with_columns(nullptr, {1, 2, 3, 4, 5});
  const LayoutState left = recovered_layout(state, {box_id(1), box_id(2)}, ClusterId()).value();
  EXPECT(decode_layout_state(encode_layout_state(left)).value() == left);
  for (PartitionId p = 1; p < 64; ++p)
    for (const NodeId& node : left.current.replicas(p)) {
      const bool whole = left.current.replicas(p).size() == kCopiesDefault;
      EXPECT(column_of(left, p, node) == (whole ? column_of(state, p, node) : std::nullopt));
    }
}
