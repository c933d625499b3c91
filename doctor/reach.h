// Whether other nodes are reached at their ports, as a firewall or a wrong address decides it.
#pragma once

#include <string>
#include <vector>

#include "base/async/net.h"
#include "doctor/finding.h"

namespace covey {

inline constexpr int kReachWithinMs = 2000;

struct Neighbour {
  std::string name;
  Address gossip, rpc;      // numeric
  std::string tunnel = {};  // how it is reached, if it cannot be dialled
};

// Tries all at once: a TCP connection to the rpc port, a question to the gossip port. Blocks for at
// most kReachWithinMs.
void reach(const std::vector<Neighbour>& neighbours, Notes& notes);

}  // namespace covey
