// The layout: which nodes hold which partition. A pure value; every node computes the same one from
// the same input. Source of the balancing goals: Garage's layout algorithm (arXiv 2302.13798);
// joint change: Raft's joint consensus.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/limits.h"
#include "base/core/result.h"

namespace covey {

struct Member {
  NodeId id;
  std::string name;  // the operator's name for the box; unique in a layout
  std::string zone;
  uint64_t capacity_bytes = 0;
  bool arbiter = false;  // its role; Layout::arbiter() says where it acts as one
  bool operator==(const Member&) const = default;
};

// A node that serves S3 and is no member. The layout names it, so that it gets new secrets.
struct GatewayNode {
  NodeId id;
  std::string name;
  bool operator==(const GatewayNode&) const = default;
};
inline constexpr size_t kGatewaysMax = 64;

// A node that self-healing removed. Its name is kept for `covey node remove`.
struct EvictedNode {
  NodeId id;
  std::string name;
  bool operator==(const EvictedNode&) const = default;
};
inline constexpr size_t kEvictedMax = 64;

// One complete assignment. Immutable once made.
struct Layout {
  uint64_t version = 0;
  uint32_t copies = 0;  // the number of replicas that each partition should have
  // The failures that the operator wants to tolerate, 1 or 2. Two need kCopiesMax replicas. After a
  // return to one, these stay until the erasure-coded objects have been converted.
  uint32_t tolerance = 1;
  std::vector<Member> members;                    // sorted by id
  std::vector<std::vector<uint16_t>> assignment;  // partition -> ordered indices into members
  // For each index of `assignment`: the epoch at which that replica's tenure began (0: at
  // bootstrap). A node that left and came back has a new tenure. So a node that was off meanwhile
  // knows that its old data is outdated.
  std::vector<std::vector<uint32_t>> since;
  // For each index of `assignment`, where a partition has three or five data nodes: that replica's
  // column (columns.h). Empty until the cluster first codes objects.
  std::vector<std::vector<uint8_t>> columns;
  bool operator==(const Layout&) const = default;

  uint32_t partitions() const { return static_cast<uint32_t>(assignment.size()); }
  bool has_columns() const { return !columns.empty(); }
  // In ring order: requests for a partition are routed to the first live one.
  std::vector<NodeId> replicas(PartitionId partition) const;
  const Member* find(const NodeId& id) const;
  // nullptr: all replicas keep blocks. So does an arbiter beside fewer than two data nodes, since
  // a write needs two disks.
  const Member* arbiter(PartitionId partition) const;
  // The epoch since which `node` is a replica of the partition; nullopt: it is not a replica.
  std::optional<uint32_t> tenure(PartitionId partition, const NodeId& node) const;
  // Partitions with fewer replicas than `copies`: the others were lost (recovery.h).
  uint32_t short_of_copies() const;
  bool has_surplus_copies() const { return tolerance == 1 && copies > kCopiesDefault; }
};

// The cluster before it was recovered (recovery.h).
struct FormerCluster {
  ClusterId cluster;
  uint32_t epoch = 0;  // the newest epoch that the remaining nodes had
  bool operator==(const FormerCluster&) const = default;
};
inline constexpr size_t kFormerClustersMax = 16;

// The content of the layout register. While `next` is set the cluster is joint: writes need a
// quorum in both layouts.
inline constexpr size_t kDepartedMax = 64;
struct LayoutState {
  ClusterId cluster;
  uint32_t epoch = 0;  // rises at old -> joint and at joint -> new; part of every ballot
  // The highest level that every member knows (proto/protocol.h). It never falls, and a rise takes
  // an epoch of its own.
  uint32_t level = 1;
  Layout current;
  std::optional<Layout> next;
  // Removed and replaced nodes, the newest last. Only those in `evicted` rejoin automatically.
  std::vector<NodeId> departed;
  // The oldest first; empty unless the cluster was recovered. `lost`: the nodes that were given up
  // in a recovery, the newest last. They never come back under these ids.
  std::vector<FormerCluster> former;
  std::vector<NodeId> lost;
  std::vector<GatewayNode> gateways;
  // The newest last. An entry stays until its node, or another of its name, is a member again.
  std::vector<EvictedNode> evicted;
  // Whether new buckets compress. It is fixed when the cluster is created.
  bool compresses = false;
  bool operator==(const LayoutState&) const = default;

  bool joint() const { return next.has_value(); }
  // Whether either layout has more replicas than the default.
  bool has_extra_copies() const {
    return current.copies > kCopiesDefault || (next && next->copies > kCopiesDefault);
  }
  // Whether the cluster consists of this node alone, without a gateway or a change in progress.
  bool has_only(const NodeId& node) const {
    return !joint() && gateways.empty() && current.members.size() == 1 &&
           current.members.front().id == node;
  }
  bool has_departed(const NodeId& node) const;
  bool is_evicted(const NodeId& node) const;
  // In either layout. nullptr: it is no member.
  const Member* member(const NodeId& node) const;
  // In the next layout, or else in the current one.
  bool is_arbiter(const NodeId& node) const {
    const Member* found = (next ? *next : current).find(node);
    return found != nullptr && found->arbiter;
  }
  const GatewayNode* gateway(const NodeId& node) const;
  // Whether this cluster was recovered from the cluster of `old`, and `node` was not given up.
  bool recovers(const LayoutState& old, const NodeId& node) const;
  // Whether `next` has another node of this node's name, which takes its place
  // (docs/internals/adr/0007-replacement.md).
  bool replaced(const NodeId& node) const;
  // The epoch since which `node` is a replica in either layout; nullopt if neither has it.
  std::optional<uint32_t> tenure(PartitionId partition, const NodeId& node) const;
};

// The sets of replicas in which an operation on a partition needs a quorum: one, or two while
// joint.
struct ReplicaSets {
  std::vector<NodeId> current;
  std::vector<NodeId> next;                               // empty unless joint
  std::optional<NodeId> arbiter = {}, next_arbiter = {};  // among `current`; among `next`
  // Every replica of either set, each once: current first, and arbiters last.
  std::vector<NodeId> all() const;
  bool has_arbiter() const { return arbiter || next_arbiter; }
  // Whether the node is a data node in either set; in the current one.
  bool keeps_blocks(const NodeId& node) const;
  bool keeps_blocks_now(const NodeId& node) const;
  // all() without the arbiters.
  std::vector<NodeId> data_nodes() const;
  // `yes` holds a majority of current and, while joint, of next.
  bool quorum(const std::vector<NodeId>& yes) const;
  // Whether data has to move: the layout is joint, and the two sets or their roles differ.
  bool changes() const;
};
// `yes` holds more than half of `set`.
bool is_majority(const std::vector<NodeId>& set, const std::vector<NodeId>& yes);
bool has_node(const std::vector<NodeId>& nodes, const NodeId& node);
ReplicaSets replica_sets(const LayoutState& state, PartitionId partition);

// Assigns `partitions` partitions to `members`, spread over as many zones as the copies allow,
// weighted by capacity (error <= 5 % of ideal) and moving no more than 1.1 x the minimum from
// `previous` (nullptr: none). Replicas that are new get the tenure `epoch`: that of the joint
// state. Each partition gets `copies` replicas if there are enough members; with an arbiter, two
// data nodes and one arbiter. The caller sets the tolerance. Errors: kInvalid (no members,
// duplicate id or name, zero capacity, more than kNodesMax members).
// REQUIRES: with an arbiter, `copies` is the default.
Result<Layout> assign_layout(const Layout* previous, std::vector<Member> members,
                             uint32_t partitions, uint32_t epoch = 0,
                             uint32_t copies = kCopiesDefault);

// An error for people: the cluster has `level`, but this release knows only levels up to `known`
// (kNotImplemented).
Error outdated_release(uint32_t level, uint32_t known);

std::string encode_layout_state(const LayoutState& state);
// Errors: kCorrupt; kNotImplemented, as above.
Result<LayoutState> decode_layout_state(std::string_view bytes);

}  // namespace covey
