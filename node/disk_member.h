// What a node does differently as a member of a disk set (docs/internals/adr/0041-disk-sets.md).
#pragma once

#include <vector>

#include "admin/health.h"
#include "base/async/scope.h"
#include "box/supervisor_link.h"
#include "gossip/ring/topology.h"
#include "store/erasure/classes.h"

namespace covey {

// Waits until this member may open the S3 port. True: it is the first, and must bootstrap the
// store before it does. A new store waits for all disks, or its first writes would have one copy.
Task<bool> wait_for_bootstrap_turn(const SupervisorLink& link, const Topology& topology,
                                   Clock& clock, Scope& scope);

// With three or more disks, enables erasure coding for the storage classes that no operator has
// configured. It retries until it succeeds or the scope stops.
Task<void> code_classes_by_default(const SupervisorLink& link, const Topology& topology,
                                   StorageClasses& classes, ControlTables& tables, Clock& clock,
                                   Scope& scope);

// Adds the directory and its state to the nodes that are disks of this machine.
void add_disk_states(const std::vector<DiskState>& states, std::vector<NodeView>& nodes);
// Directories that share a device, or that are unusable and not members.
std::vector<Problem> disk_set_problems(const std::vector<DiskState>& states,
                                       const LayoutState* layout);

}  // namespace covey
