// The name of a node in answers of the admin API.
#pragma once

#include <string>

#include "base/core/node_names.h"
#include "gossip/ring/topology.h"

namespace covey {

// node_name() knows only what gossip has told, which is nothing on a single box.
inline std::string member_name(const Topology& topology, const NodeId& node) {
  const auto layout = topology.layout();
  for (const Member& member : layout->current.members)
    if (member.id == node) return member.name;
  return node_name(node);
}

}  // namespace covey
