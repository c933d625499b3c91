// The tables of nodes. A figure that a node has not reported just now is shown as a dash. Pure.
#pragma once

#include <string>
#include <vector>

#include "cli/screen.h"
#include "proto/admin.api.h"

namespace covey {

// Whether all members are disks of one machine.
bool are_disks(const std::vector<api::Node>& nodes);

// For `covey status`. It leaves out the zone and the version if all nodes have the same.
std::string node_table(const std::vector<api::Node>& nodes, const Screen& screen);
// For `covey node list` and `covey status --verbose`: with IDs and addresses.
std::string detailed_node_table(const std::vector<api::Node>& nodes, const Screen& screen);

}  // namespace covey
