// MajorityLoss: at the end of some runs most members are lost at once and for good. What is left
// can be read without a quorum, and goes on as another cluster (adr/0010-recovery.md).
#pragma once

#include <vector>

#include "tests/sim/cluster/world.h"

namespace covey::sim {

class MajorityLoss {
 public:
  explicit MajorityLoss(World& world) : world_(world) {}
  void run();

 private:
  std::vector<SimNode*> draw_lost(SimRng& from);
  Task<void> read_what_is_left();
  bool whole() const;

  World& world_;
};

}  // namespace covey::sim
