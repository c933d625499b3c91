// LayoutAdmin: what operators ask of the layout: plans, changes, their
// progress, and whether a box may be unplugged.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/health_watch.h"
#include "admin/registry.h"
#include "base/async/runtime.h"
#include "cluster/layout/cluster.h"

namespace covey {

// What a node says of the partitions it holds, for `covey node check`.
struct PartitionHealth {
  uint64_t copies_owed = 0;            // of blocks, anywhere in the cluster, that it knows of
  uint64_t behind = 0;                 // partitions it holds that may lack rows, since it was away
  std::vector<uint64_t> verified_ago;  // per partition, seconds + 1; 0: not since it started
};

class LayoutAdmin {
 public:
  // Everything outlives it. `health`: of this node.
  LayoutAdmin(AdminRegistry& admin, Runtime runtime, Cluster& cluster, Peers& peers,
              HealthWatch& watch, std::function<PartitionHealth()> health);

 private:
  struct Asked {
    NodeId node;
    Result<PartitionHealth> health;
  };
  // Roster::find(), with patience: `covey status` also shows whom only other nodes have seen yet.
  Task<Result<NamedNode>> find_patiently(std::string name, Meant meant);
  Result<api::LayoutState> show() const;
  Task<Result<api::LayoutPlan>> plan(api::LayoutEdit request);
  Task<Result<api::LayoutApplied>> apply(api::LayoutEdit request);
  Task<Result<api::LayoutReverted>> revert();
  Task<Result<api::NodeCheck>> check(api::NodesToCheck request);
  Task<Result<api::RecoveryPlan>> plan_recovery(api::LostNodes request);
  Task<Result<api::Recovered>> recover(api::LostNodes request);
  // These are empty while no change is under way.
  std::optional<api::LayoutChange> change() const;
  std::string change_line() const;
  std::vector<Problem> change_problems() const;
  Task<void> ask(NodeId node, std::vector<Asked>& answers);

  Runtime runtime_;
  Cluster& cluster_;
  Peers& peers_;
  HealthWatch& watch_;
  std::function<PartitionHealth()> health_;
};

}  // namespace covey
