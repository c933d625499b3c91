// TwoDead: at the end of some runs two of five nodes or more die while clients are at work. Names
// and settings of buckets are known all the same, and every key whose own partition has a quorum is
// served (docs/internals/adr/0016-bucket-copies.md). If the cluster tolerates two failures,
// everything is.
#pragma once

#include <vector>

#include "tests/sim/cluster/world.h"

namespace covey::sim {

class TwoDead {
 public:
  explicit TwoDead(World& world) : world_(world) {}
  // False: they stay dead, and nothing that needs everybody can follow.
  bool run();

 private:
  bool has_quorum(PartitionId partition) const;
  Task<void> kill_later(std::vector<SimNode*> nodes, SimRng dice);
  Task<void> look_at_what_has_quorum();

  World& world_;
};

}  // namespace covey::sim
