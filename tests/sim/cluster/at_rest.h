// AtRest: what nodes do by themselves once the faults have ended and nobody asks for anything. Each
// function waits until that is done, and complains if it never is.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/cluster/world.h"

namespace covey::sim {

std::string rank_text(const Rank& rank);

class AtRest {
 public:
  explicit AtRest(World& world) : world_(world) {}

  // Every replica gets what it lacks; the repair ends.
  void converge();
  // What nothing refers to any more is given back; what is left is checked afterwards. What a copy
  // refers to stays.
  void reclaim(size_t copies);
  // Every copy is read; what is bad is found, and the others' copies take its place.
  void scrub();
  // Every node gives new bodies the cipher that suits the processors of the layout.
  void agree_on_cipher();
  // After the clients have gone nothing may be left that waits for anything, or is kept for it.
  void check_idle();
  // Every node ends in good order, and serves again.
  void restart_all();
  // Describes a row of one of these tables of the event streams that some node keeps. Empty: there
  // is none. It does not wait.
  std::string row_left(const std::vector<TableId>& tables);

 private:
  std::string not_converged();
  std::string wrong_cipher();
  size_t garbage(SimNode& node, bool describe);
  size_t parts_left(SimNode& node);
  bool scrubbed() const;
  Task<void> read_copies(SimNode& node);
  // Of the blocks that are still to be repaired on any node: whose rows name them.
  void describe_repairs();

  World& world_;
};

}  // namespace covey::sim
