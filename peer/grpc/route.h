// PeerRoute: one way to connect to a node (docs/internals/adr/0027-nat.md).
#pragma once

#include <optional>
#include <string>

#include "base/async/net.h"
#include "base/core/ids.h"
#include "base/core/node_names.h"

namespace covey {

struct PeerRoute {
  // The better ones first.
  enum class Kind : uint8_t {
    kUsual,    // dials the address that gossip has for the node
    kOther,    // dials another of its addresses
    kReverse,  // the node dials this one on request
    kRelayed,  // both dial a third node
  };
  Kind kind = Kind::kUsual;
  Address address = {};  // if it dials the node
  NodeId relay = {};
  bool is_tunnel() const { return kind >= Kind::kReverse; }
  std::string text() const {
    if (kind == Kind::kReverse) return "over a reverse connection";
    return is_tunnel() ? "through " + node_name(relay) : "at " + address.str();
  }
  auto operator<=>(const PeerRoute&) const = default;
};

// How this node reaches another one.
struct PeerPath {
  bool up = false;
  std::optional<PeerRoute> route;  // the one in use, or the last one
  std::string failure;             // why it is not up; may be empty
};

}  // namespace covey
