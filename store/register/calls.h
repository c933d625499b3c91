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
#include "store/register/deadlines.h"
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

class ReplicaCalls : public Deadlines {
 public:
  // Everything outlives it; `scope` joins who waits for an answer.
  ReplicaCalls(Runtime& runtime, const Topology& topology, Peers& peers, Placement& placement,
               Replica& replica, Holdings& holdings, Scope& scope)
      : Deadlines(runtime.clock, topology, scope),
        runtime_(runtime),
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
  Task<Reply> ask(NodeId node, const Request& request, TimePoint deadline);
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
  void ask_self(Replies& replies, const Request& request);
  // Waits for this replica's answer, but beyond the deadline not for a slow disk: Answer::kError.
  Task<Reply> await_own(Task<Reply> answer, TimePoint deadline);
  // Waits for one more answer. False at the deadline, or when all have answered.
  Task<bool> more(const Replies& replies, TimePoint deadline) {
    return replies.more(runtime_.clock, deadline);
  }
  // Asks every replica until a quorum said yes. The others may still answer in `replies`. Errors:
  // kStale, kNoSpace, kUnavailable.
  Task<Status> on_quorum(ReplicasRef at, Request& request, TimePoint deadline,
                         Replies replies = {});

  // The same for an operation that is only this. It asks again while slow disks put the deadline
  // off.
  Task<Status> on_quorum_patiently(ReplicasRef at, Request& request, TimePoint deadline,
                                   Replies replies = {});

  // ---- who answers

  bool healthy(const NodeId& node) const;
  // Did not answer in time: others are asked first until it does.
  void suspect(const NodeId& node);
  // A suspect counts as reachable until it misses a ping: its request may only have waited for
  // another partition's quorum.
  bool is_reachable(const NodeId& node) const;
  void note_missed_ping(const NodeId& node);
  std::vector<NodeId> nearest(const Replicas& at) const;
  // Whoever is asked to write: the first that is healthy, and does not wait for its metadata.
  NodeId first(const Replicas& at) const;

  // ---- waiting

  Clock& clock() const { return runtime_.clock; }
  // Replica::load for the partition's holder. It gives up when another replica can take its place.
  // Errors: kUnavailable with kSlowMetadata.
  Task<Status> load_as_holder(const Request& request, TimePoint deadline);
  // Before another try: between `min` and twice that.
  Task<void> pause(Duration min);
  // Before another try against a rival holder: at times so long that the rival can finish.
  // `step`: what one of its steps takes, if that is more than a round trip.
  Task<void> back_off(TimePoint deadline, Duration step = {});

 private:
  Task<void> probe(NodeId node);

  Runtime& runtime_;
  const Topology& topology_;
  Peers& peers_;
  Placement& placement_;
  Replica& replica_;
  Holdings& holdings_;
  Scope& scope_;
  const NodeId self_;
  std::set<NodeId> suspects_;
  std::set<NodeId> unreachable_;  // suspects that missed a ping
};

}  // namespace covey
