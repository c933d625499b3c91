// Arbiters: members that vote and keep rows, but no blocks that the data nodes have
// (docs/internals/adr/0028-roles.md). Pure.
#pragma once

#include <vector>

#include "gossip/ring/layout.h"

namespace covey {

// Where a cluster has an arbiter, each partition has so many data nodes.
inline constexpr uint32_t kCopiesBesideArbiter = 2;

std::vector<Member> data_members(const std::vector<Member>& members);

// Adds one arbiter to each partition, in a zone of its own where there is one. The arbiters get
// equal shares, and keep what they had in `previous` (may be null). REQUIRES: there is an arbiter.
void add_arbiters(const Layout* previous, Layout& layout);

// How many nodes keep the blocks of an object.
uint32_t block_copies(const Layout& layout);

// Whether the loss of the arbiter's zone would cost a partition its quorum, though the data nodes
// are in several zones.
bool shares_zone_with_data(const Layout& layout, const Member& arbiter);

}  // namespace covey
