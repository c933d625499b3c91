// EventCalls: asks nodes about the event streams that they hold (PeerService::kEvents). Nobody has
// to know who holds what: a node answers for its own partitions, and says nothing of the others.
#pragma once

#include <vector>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "proto/events.pb.h"
#include "proto/peers.h"

namespace covey {

class EventCalls {
 public:
  // Everything outlives it.
  EventCalls(Runtime runtime, Peers& peers, const Topology& topology)
      : runtime_(runtime), peers_(peers), topology_(topology) {}

  // Those that gossip considers alive. None below kEventsLevel: older releases have no such
  // service.
  std::vector<NodeId> members() const;
  Task<Result<rows::EventAnswer>> ask(NodeId node, const rows::EventCall& call, TimePoint deadline);
  struct Answer {
    NodeId node;
    Result<rows::EventAnswer> answer;
  };
  // All at once.
  Task<std::vector<Answer>> ask_all(std::vector<NodeId> nodes, rows::EventCall call,
                                    TimePoint deadline);

  // Between two looks of a reader or a watcher that found nothing; `looks` so far. False: `until`
  // has come, or this node stops.
  Task<bool> pause(int looks, TimePoint until);
  void stop() { stopping_.set(); }
  bool stopping() const { return stopping_.is_set(); }

 private:
  Task<Result<rows::EventAnswer>> send(NodeId node, std::string head, TimePoint deadline);

  Runtime runtime_;
  Peers& peers_;
  const Topology& topology_;
  Event stopping_;
  int pausing_ = 0;
};

}  // namespace covey
