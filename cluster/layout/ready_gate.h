// ReadyGate: lets a peer's request through once this node has a layout, and while both belong to
// one cluster.
#pragma once

#include "cluster/layout/cluster.h"
#include "proto/peers.h"

namespace covey {

class ReadyGate final : public PeerHandler {
 public:
  ReadyGate(const Cluster& cluster, PeerHandler& inner) : cluster_(cluster), inner_(inner) {}
  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  const Cluster& cluster_;
  PeerHandler& inner_;
};

}  // namespace covey
