// A layout of one node that holds every partition.
#pragma once

#include <memory>

#include "gossip/ring/topology.h"
#include "proto/protocol.h"

namespace covey {

class OneNode : public Topology {
 public:
  OneNode() {
    auto state = std::make_shared<LayoutState>();
    state->epoch = 1;
    state->level = kClusterLevel;
    state->current.copies = 1;
    state->current.members.resize(1);
    state->current.assignment.assign(16, {0});
    state_ = state;
  }
  void set_level(uint32_t level) { state_->level = level; }
  NodeId self() const override { return {}; }
  std::shared_ptr<const LayoutState> layout() const override { return state_; }
  bool alive(const NodeId&) const override { return true; }
  Duration round_trip(const NodeId&) const override { return {}; }
  bool same_zone(const NodeId&) const override { return true; }

 private:
  std::shared_ptr<LayoutState> state_;
};

}  // namespace covey
