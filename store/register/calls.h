// ReplicaCalls: asks the replicas of a partition, this node among them, and knows which of them
// answer.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "proto/peers.h"
#include "store/quorum/gather.h"
#include "store/quorum/sites.h"
#include "store/register/replica.h"

namespace covey {

inline constexpr Duration kFailOverAfter = std::chrono::milliseconds(500);
// One replica has promised a higher ballot, and the next may be cut off. It is not waited for long.
inline constexpr Duration kAfterNack = std::chrono::milliseconds(100);

using Replies = Gather<Reply>;

inline bool said_yes(const Reply& reply) { return reply.answer == Answer::kYes; }

// The ballot under which a row is sent. Who refuses the row ends the ballot, also when a quorum
// took it: that replica has promised more, and would take no row of the ballot any more.
struct SentUnder {
  PartitionId partition = 0;
  Ballot ballot;  // zero: nothing is given up
};

class ReplicaCalls {
 public:
  // Everything outlives it; `scope` joins who waits for an answer.
  ReplicaCalls(Runtime& runtime, const Topology& topology, Peers& peers, Placement& placement,
               Replica& replica, Holdings& holdings, Scope& scope)
      : runtime_(runtime),
        topology_(topology),
        peers_(peers),
        placement_(placement),
        replica_(replica),
        holdings_(holdings),
        scope_(scope),
        self_(topology.self()) {}

  const NodeId& self() const { return self_; }
  const Topology& topology() const { return topology_; }
  Result<ReplicasRef> replicas(PartitionId partition) { return placement_.of(partition); }
  Result<ReplicasRef> replicas_for_looking(PartitionId partition) {
    return placement_.for_looking(partition);
  }
  uint32_t epoch() const { return placement_.epoch(); }

  // ---- asking

  // A call that failed is an answer, too: Answer::kError.
  Task<Reply> call(NodeId to, std::string head, TimePoint deadline, SentUnder under = {});
  // The same; this node answers without a message.
  Task<Reply> ask(NodeId node, Request request, TimePoint deadline);
  void ask(Replies& replies, const NodeId& to, std::string head, TimePoint deadline,
           SentUnder under = {}) {
    replies.ask(scope_, to, call(to, std::move(head), deadline, under));
  }
  void ask_others(Replies& replies, const Replicas& at, const Request& request, TimePoint deadline,
                  SentUnder under = {});
  // What this replica decided counts once it is durable.
  void ask_self(Replies& replies, Acceptor::Outcome own) {
    replies.ask(scope_, self_, replica_.finish(std::move(own)));
  }
  // Asked as by another node: what it promises ends what this node holds.
  void ask_self(Replies& replies, Request request) {
    replies.ask(scope_, self_, replica_.answer(std::move(request)));
  }
  // Waits for one more answer. False at the deadline, or when all have answered.
  Task<bool> more(const Replies& replies, TimePoint deadline) {
    return replies.more(runtime_.clock, deadline);
  }
  // Asks every replica until a quorum said yes. The others may still answer in `replies`. Errors:
  // kStale, kNoSpace, kUnavailable.
  Task<Status> on_quorum(ReplicasRef at, Request request, TimePoint deadline, Replies replies = {});

  // ---- who answers

  bool healthy(const NodeId& node) const;
  // Did not answer in time: others are asked first until it does.
  void suspect(const NodeId& node);
  std::vector<NodeId> nearest(const Replicas& at) const;
  // The first that is healthy: whoever is asked to write.
  NodeId first(const Replicas& at) const;

  // ---- time

  // An operation may go on: its deadline has not come, and this node does not stop.
  bool in_time(TimePoint deadline) const {
    return runtime_.clock.now() < deadline && !scope_.stop_requested();
  }
  // The end of a step that takes at most `step` in one room.
  TimePoint within(Duration step, TimePoint deadline = {INT64_MAX}) {
    const TimePoint now = runtime_.clock.now();
    return std::min(deadline, now + step + 2 * distance(now).round_trip);
  }
  // The caller's deadline, later where sites are so far apart that a request cannot meet it.
  TimePoint allowing_for_distance(TimePoint deadline) {
    return deadline + kRoundTripsMax * distance(runtime_.clock.now()).beyond_usual;
  }
  Clock& clock() const { return runtime_.clock; }
  // Before another try: between `min` and twice that.
  Task<void> pause(Duration min);
  // Before another try against a rival holder: at times so long that the rival can finish.
  // `step`: what one of its steps takes, if that is more than a round trip.
  Task<void> back_off(Duration step = {});

 private:
  static constexpr int kRoundTripsMax = 8;  // of one operation
  Task<void> probe(NodeId node);
  const Distance& distance(TimePoint now) {
    if (now >= distance_known_until_)
      distance_ = distance_of(topology_), distance_known_until_ = now + std::chrono::seconds(1);
    return distance_;
  }

  Runtime& runtime_;
  const Topology& topology_;
  Peers& peers_;
  Placement& placement_;
  Replica& replica_;
  Holdings& holdings_;
  Scope& scope_;
  const NodeId self_;
  std::set<NodeId> suspects_;
  Distance distance_;
  TimePoint distance_known_until_;
};

}  // namespace covey
