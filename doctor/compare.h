// What only shows when the nodes are looked at together. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "doctor/finding.h"

namespace covey {

// What a node said when it was asked.
struct BoxReport {
  std::string node, state;  // its name; what gossip says of it
  bool answered = false;
  std::string version;
  int64_t ahead_ms = 0;  // its clock, against the one of the node that asked
  Findings findings;
  bool clock_is_set = true;  // it shows a possible time
};

// `when_alone` is to be done when no majority answers.
Findings compare(const std::vector<BoxReport>& reports, const std::string& when_alone);

}  // namespace covey
