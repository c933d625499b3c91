// SlowDisks: tells the other nodes while a disk of this node is slow, and hears the same from them.
// Nothing is sent while disks are quick. Gossip would take seconds for such news.
//
// Loop thread only.
#pragma once

#include <map>
#include <optional>

#include "base/async/disk_waits.h"
#include "base/async/scope.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"

namespace covey {

class SlowDisks final : public PeerHandler {
 public:
  // Everything outlives it. `own` may be null. Registers PeerService::kSlowDisks with `peers`.
  SlowDisks(Clock& clock, Peers& peers, const Topology& topology, DiskWaits* own);

  // Until the scope stops, and wake() is called.
  Task<void> run(Scope& scope);
  void wake();

  // As Topology::disk_wait and Topology::patient_until.
  DiskWait of(const NodeId& node) const;
  std::optional<TimePoint> patient_until() const { return patient_until_; }

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  struct Heard {
    DiskWait wait;
    TimePoint at;
  };
  void tell_others(const DiskWait& wait);
  void hear(const NodeId& node, const DiskWait& wait);

  Clock& clock_;
  Peers& peers_;
  const Topology& topology_;
  DiskWaits* own_;
  std::map<NodeId, Heard> heard_;  // of this node, too
  std::optional<TimePoint> patient_until_;
};

}  // namespace covey
