// Examiner: the running node's part of `covey doctor`. It looks at its own box, and asks all others
// to look at theirs.
#pragma once

#include <functional>
#include <vector>

#include "admin/health.h"
#include "admin/registry.h"
#include "base/async/runtime.h"
#include "config/config.h"
#include "doctor/compare.h"
#include "doctor/reach.h"

namespace covey {

class Examiner {
 public:
  struct Sources {
    std::function<Config()> config;
    std::function<std::vector<NodeView>()> nodes;        // with this one
    std::function<std::vector<Neighbour>()> neighbours;  // that are thought to live
    // What this box's own clock shows. The node's may be set right by the others'.
    std::function<WallTime()> own_clock;
    // The cipher of new objects, and why. Empty while the node does not serve S3.
    std::function<std::string()> cipher;
  };
  // `peers` outlives it.
  Examiner(AdminRegistry& admin, Runtime runtime, Peers& peers, Sources sources);

  Task<Result<api::Examination>> collect();  // of all boxes

 private:
  Task<Result<PeerMessage>> report();  // of this box, for the node that asked
  Task<void> ask(NodeId node, BoxReport& report, TimePoint deadline);

  Runtime runtime_;
  Peers& peers_;
  Sources sources_;
};

}  // namespace covey
