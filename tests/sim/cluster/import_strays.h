// ImportStrays: writes of an import that go astray. Chance seldom strikes between two messages of
// one write, so this aims: it waits for a message that has the ETag of a version. The old store
// then removes the version, which must never show here.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/old_buckets.h"

namespace covey::sim {

class ImportStrays {
 public:
  // `old` outlives it. It takes the script of the world's network.
  ImportStrays(World& world, OldBuckets& old, SimRng rng);
  ~ImportStrays() { world_.net.script = nullptr; }

  // The node is about to write the version, and may be struck.
  Task<void> aim(Incarnation& runner, OldName name);
  // The node is about to start the import. It may be cut off with the only copy of the row, which
  // its clock puts above the row of the next start.
  void aim_at_start(Incarnation& starter);
  // The start is over, and the node's clock is right again.
  void spare_start();
  // No more are struck, for the old store changes no more.
  void end() { left_ = 0, aim_.reset(); }
  // The nodes that were cut off are reached again.
  void heal();
  // The last late message has arrived by then.
  TimePoint arrived() const { return arrived_; }

 private:
  struct Aim {
    OldName name;
    size_t runner = 0;
    uint64_t spared = 0;  // messages that pass first: the runner may not be the holder
  };
  std::optional<std::vector<Duration>> decide(const NodeId& from, const std::string& head);
  void cut_off(const NodeId& node);
  bool is_cut_off(const NodeId& node) const;
  void remove_there(const OldName& name);

  World& world_;
  OldBuckets& old_;
  SimRng rng_;
  size_t left_;
  std::optional<Aim> aim_;
  SimNode* starter_ = nullptr;  // its clock is ahead
  bool has_cut_ = false;
  TimePoint arrived_;
};

}  // namespace covey::sim
