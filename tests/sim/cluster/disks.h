// Disks: the segment files of a data folder leave, are swapped for an empty or an older folder, and
// return. This happens under a running node, or between two starts. The journal stays where it is.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/world.h"

namespace covey::sim {

class Disks {
 public:
  Disks(World& world, SimRng rng) : world_(world), rng_(rng) {}

  // ---- Faults of the machine that may lose its data.
  void take_away(SimNode& node);
  // The first call keeps a copy of a folder, and the next one puts it in the folder's place, or
  // else the folder's files full of zeros.
  void use_older(SimNode& node);
  void kill_last(SimNode& node);
  void bring_back_some();
  // Each folder that is away returns, or is lost for good. A node with a failed disk restarts.
  void mend();

  // At rest, all machines lose their folders for a while, so that no block has a copy. Afterwards
  // every object has to be whole.
  void leave_and_return();

  // Whether the node has had the time to notice what happened under it.
  bool has_noticed(const SimNode& node) const;

 private:
  struct Away {
    SimNode* node = nullptr;
    std::string path;
    SimFiles::Folder files;
    bool needs_restart = false;  // another file may have the name of one of these
  };
  std::string any_folder(const SimNode& node);
  // Changes folders between two starts of the node, or else under it.
  void change(SimNode& node, bool restarts, const std::function<void()>& how);
  void bring_back(bool may_lose);

  World& world_;
  SimRng rng_;
  std::vector<Away> away_;
  std::optional<Away> older_;
  std::map<size_t, TimePoint> changed_;  // by machine: when, under a running node
};

}  // namespace covey::sim
