// Columns: which share of a coded body each of a partition's three replicas keeps
// (docs/internals/adr/0020-erasure-coding.md). A replica keeps its column while it stays, so that
// no change of the layout makes it build another one. Pure.
#pragma once

#include <optional>

#include "gossip/ring/layout.h"

namespace covey {

inline constexpr uint8_t kColumns = 3;

// Whether the partition has three replicas, and none of them is an arbiter.
bool can_have_columns(const Layout& layout, PartitionId partition);

// Gives columns to every such partition. Who has one in `before` keeps it.
void number_columns(const Layout& before, Layout& layout);

// nullopt: the node is no replica, or the partition has no columns.
std::optional<uint8_t> column_of(const Layout& layout, PartitionId partition, const NodeId& node);
// Likewise. While the layout is joint, a data node of both layouts needs the same column in both.
std::optional<uint8_t> column_of(const LayoutState& state, PartitionId partition,
                                 const NodeId& node);

// Whether the next layout may begin only after this one of its replicas has its blocks: it gets a
// column, or is one of the few data nodes beside an arbiter. Others are excused while they are
// away. REQUIRES: the state is joint.
bool is_needed_for_blocks(const LayoutState& state, PartitionId partition, const NodeId& node);

}  // namespace covey
