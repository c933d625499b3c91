// Asks the nodes that an invitation names to let this box in.
#pragma once

#include "base/async/net.h"
#include "peer/identity/invitation.h"

namespace covey {

inline constexpr int kAskWithinMs = 5000;  // all of them together
inline constexpr int kVisitWithinMs = 30'000;

struct LetIn {
  Welcome welcome;
  std::optional<Address> by;  // nullopt: that node has dialled this box
};
// Asks all at once and takes the first that lets the box in. With `listen` it also waits there for
// a node that dials this box. Errors: kUnavailable; the message says of each what happened, and
// what to do next. Blocks.
Result<LetIn> ask_cluster(const Invitation& invitation, const NameRequest& wish,
                          const std::optional<Address>& listen);

// Tries the TCP ports that a node on this box will need. `advertised`: the operator says that the
// box can be dialled. Errors: kUnavailable; the message names the port. Blocks.
Status check_ports(const LetIn& let_in, bool advertised);

}  // namespace covey
