// GossipConnections: TCP for gossip, where UDP does not reach a node. Any thread.
#pragma once

#include <functional>
#include <string>

#include "base/async/net.h"
#include "base/core/ids.h"

namespace covey {

// How this node's calls reach another one.
struct GossipPath {
  bool tunnel = false;  // the node cannot be dialled
  std::string host;     // another host than its usual one answers; else empty
};

class GossipConnections {
 public:
  virtual ~GossipConnections() = default;
  // `from` is empty for a datagram that came over a node's stream. Set it before anything arrives.
  virtual void on_receive(std::function<void(Address from, std::string datagram)> receiver) = 0;

  virtual GossipPath path(const NodeId& node) const = 0;
  // Over the stream of calls. The datagram is lost if there is none.
  virtual void send(const NodeId& node, std::string datagram) = 0;

  // Over a connection of its own, which also brings the answers. For a node that is not known yet.
  virtual void ask(Address to, std::string datagram) = 0;
  // False: `to` has not asked in that way.
  virtual bool answer(const Address& to, std::string_view datagram) = 0;
};

}  // namespace covey
