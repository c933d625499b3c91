// What `covey status` says of arbiters and gateways (docs/internals/adr/0028-roles.md). Pure.
#pragma once

#include <vector>

#include "admin/health.h"

namespace covey {

// Those that answer: what they hold, and how long their room would last without a data node.
std::vector<api::Arbiter> arbiters_of(const Layout& layout, const std::vector<NodeView>& nodes);

// The partitions in which one data node answers beside the arbiter. `gone` counts as silent, and
// may be null.
size_t partitions_with_one_copy(const Layout& layout, const std::vector<NodeView>& nodes,
                                const NodeId* gone);

std::vector<Problem> role_problems(const LayoutState& layout, const std::vector<NodeView>& nodes);

// A gateway's problem as the other nodes tell it: the cluster does not depend on that box.
Problem seen_from_afar(Problem of_gateway);

}  // namespace covey
