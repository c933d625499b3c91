// Paths: who reaches whom, by what the nodes report, and what follows for the cluster. Pure.
#pragma once

#include <set>

#include "admin/health.h"

namespace covey {

// api::Path::way
inline constexpr const char* kWayDirect = "direct";
inline constexpr const char* kWayReverse = "reverse";
inline constexpr const char* kWayRelayed = "relayed";
inline constexpr const char* kWayNone = "none";

// The answering nodes to which `node` has no path. `gone` may be null; else that node relays
// nothing.
std::set<NodeId> out_of_reach(const std::vector<NodeView>& nodes, const NodeView& node,
                              const NodeId* gone);
// "pi2 and pi3", of the members that reach each other only through `relay`. Empty: there are none.
std::string who_needs_relay(const std::vector<NodeView>& nodes, const NodeId& relay);
// The silent node through which `node` was reached last. nullptr: there is none.
const NodeView* lost_relay_of(const std::vector<NodeView>& nodes, const NodeId& node);
// Whether gossip still hears `node`, while an answering node has no path to it.
bool is_heard_without_path(const std::vector<NodeView>& nodes, const NodeId& node);

// Nodes that run and have no path to each other, and relays that have no substitute or are down.
std::vector<Problem> path_problems(const std::vector<NodeView>& nodes);

}  // namespace covey
