// MissedPushes: the nodes that have not confirmed a change of the control tables which this process
// has made, and the job that sends it again. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/async/jobs.h"
#include "gossip/ring/topology.h"

namespace covey {

class MissedPushes {
 public:
  // `send_all` brings a node up to date with all rows.
  MissedPushes(const Topology& topology, std::function<Task<Status>(NodeId)> send_all)
      : topology_(topology), send_all_(std::move(send_all)) {}

  // `jobs` outlives the last call of add().
  void start(Jobs& jobs, Scope& scope);
  void add(const NodeId& node, const std::string& table);

  struct Missed {
    std::set<std::string> tables;
    uint64_t pushes = 0;
  };
  const std::map<NodeId, Missed>& by_node() const { return missed_; }

 private:
  Task<Status> retry();

  const Topology& topology_;
  std::function<Task<Status>(NodeId)> send_all_;
  std::map<NodeId, Missed> missed_;
  Jobs::Running* job_ = nullptr;
};

}  // namespace covey
