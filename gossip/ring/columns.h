// Columns: which share of an erasure-coded body each replica of a partition keeps
// (docs/internals/adr/0020-erasure-coding.md). A replica keeps its column while it stays, so that
// no change of the layout makes it build another one. Pure.
#pragma once

#include <optional>

#include "gossip/ring/layout.h"

namespace covey {

// The narrow code is 2+1, and the wide one 3+2. Data columns come first. A replica has one column
// number for both codes, so replicas 3 and 4 of five store nothing of a narrow stripe.
enum class ErasureCode : uint8_t { kNarrow, kWide };
inline constexpr ErasureCode kErasureCodes[] = {ErasureCode::kNarrow, ErasureCode::kWide};
constexpr uint8_t data_columns(ErasureCode code) { return code == ErasureCode::kWide ? 3 : 2; }
constexpr uint8_t all_columns(ErasureCode code) { return code == ErasureCode::kWide ? 5 : 3; }
constexpr ErasureCode other_code(ErasureCode code) {
  return code == ErasureCode::kWide ? ErasureCode::kNarrow : ErasureCode::kWide;
}
// The code that objects get under this layout.
inline ErasureCode code_of(const Layout& layout) {
  return layout.tolerance == 2 ? ErasureCode::kWide : ErasureCode::kNarrow;
}

// Whether the partition has all of its three or five replicas, and none of them is an arbiter.
bool can_have_columns(const Layout& layout, PartitionId partition);

// Gives columns to every such partition. A replica keeps its column from `before` if that exists.
void number_columns(const Layout& before, Layout& layout);

// nullopt: the node is not a replica, or the partition has too few columns for the code.
std::optional<uint8_t> column_of(const Layout& layout, PartitionId partition, const NodeId& node,
                                 ErasureCode code = ErasureCode::kNarrow);
// Likewise. While the layout is joint, a data node of both layouts needs the same column in both,
// unless it stores nothing in the current one.
std::optional<uint8_t> column_of(const LayoutState& state, PartitionId partition,
                                 const NodeId& node, ErasureCode code = ErasureCode::kNarrow);

// Whether the next layout may begin only after this one of its replicas has its blocks: it gets a
// column, or is one of the few data nodes beside an arbiter. Others are excused while they are
// away. REQUIRES: the state is joint.
bool is_needed_for_blocks(const LayoutState& state, PartitionId partition, const NodeId& node);

}  // namespace covey
