// Verdict: what could not be read or written if a box went, by what the nodes say of their data.
// The sentence of `covey status`, `covey node check`, /health and the console share it. Pure.
#pragma once

#include <string>
#include <vector>

#include "admin/health.h"
#include "gossip/ring/outage.h"

namespace covey {

ServingNodes serving_nodes(const std::vector<NodeView>& nodes);

struct Departure {
  Outage outage;               // of the partitions that the box keeps
  bool has_only_copy = false;  // perhaps, of data that its replicas have not got yet
  size_t with_one_copy = 0;    // partitions that would have one data node beside the arbiter
  // Why the box should not be unplugged now. Copies that are on their way count here, too, though
  // nothing would be unreadable without them.
  std::vector<std::string> reasons;
  std::vector<api::SampledNode> others;  // the evidence of the members that stay
  bool breaks_something() const { return outage.any() || has_only_copy; }
};
// `buckets`: at least the available ones; null: nobody could tell.
Departure judge_departure(const LayoutState& layout, const std::vector<NodeView>& nodes,
                          const NodeId& box, const std::vector<BucketRef>* buckets);

// Of several nodes at once. With more than one, each reason begins with the name of its node.
Departure judge_departures(const LayoutState& layout, std::vector<NodeView> nodes,
                           const std::vector<NodeId>& gone, const std::vector<BucketRef>* buckets);
// Whether the cluster is set to tolerate two failures, and no two departures would break anything.
bool any_two_may_fail(const LayoutState& layout, const std::vector<NodeView>& nodes,
                      const std::vector<BucketRef>* buckets);

// Which of the serving nodes cannot vouch for the blocks of these partitions: "node pi2 lacks
// blocks". `except` may be null.
std::string who_has_gaps(const std::vector<NodeView>& nodes,
                         const std::vector<PartitionId>& partitions, const NodeId* except);

}  // namespace covey
