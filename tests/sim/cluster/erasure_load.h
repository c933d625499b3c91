// ErasureLoad: an operator who gives storage classes a profile, takes it back, and pauses the work.
#pragma once

#include "store/erasure/classes.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

// The class of an object that a client writes.
std::string draw_class(const Knobs& knobs, int write);

class ErasureLoad {
 public:
  ErasureLoad(World& world, SimRng rng) : world_(world), rng_(rng) {}

  Task<void> run(Scope& scope);
  // After the faults: every node brings every body into its profile, and then has nothing left to
  // do.
  void check();
  // A single box brings no coded object back, so all become copies before most nodes are lost.
  void undo_all();

 private:
  Task<Status> set(std::string name, StorageProfile profile);
  void settle(const std::function<std::string()>& unfinished);
  std::string left_to_do() const;

  World& world_;
  SimRng rng_;
};

}  // namespace covey::sim
