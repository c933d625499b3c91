// Finds a node by whatever people call it.
#pragma once

#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"

namespace covey {

struct NamedNode {
  NodeId id;
  std::string name;
  std::string host;  // of its address; empty: not known
};

// `wanted` is a name, in any case and with or without a domain ("PI2", "pi2.local"), an address, or
// the first four or more digits of an id. Errors, with the names there are: kNotFound; kInvalid
// when several nodes are called so.
Result<NamedNode> find_node(const std::vector<NamedNode>& nodes, const std::string& wanted);

}  // namespace covey
