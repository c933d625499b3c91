// Asks the nodes that an invitation names to let this box in.
#pragma once

#include "base/async/net.h"
#include "peer/identity/invitation.h"

namespace covey {

inline constexpr int kAskWithinMs = 5000;  // all of them together

struct LetIn {
  Welcome welcome;
  Address by;
};
// Asks all at once and takes the first that lets the box in. Errors: kUnavailable; the message says
// of each what happened, and what to do next. Blocks.
Result<LetIn> ask_cluster(const Invitation& invitation, const NameRequest& wish);

}  // namespace covey
