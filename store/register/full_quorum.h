// A full quorum: a majority has a row, and no read lease holder can answer with an older one
// (protocol.md, "Read leases"). Only then may anybody hear that the row is chosen.
#pragma once

#include "store/register/calls.h"

namespace covey {

// The lease holders that these answers name.
inline NodeMask named_in(const std::vector<Replies::Answer>& answers) {
  NodeMask named = 0;
  for (const Replies::Answer& one : answers) named |= one.reply.named;
  return named;
}

// A quorum that has a row or a fence.
struct Majority {
  std::vector<NodeId> nodes;
  NodeMask named = 0;  // in their answers
};

// Waits for each lease holder that the majority names. The holder says Yes in `replies`, or forgets
// what it has confirmed, or its lease runs out. False: the deadline came first.
Task<bool> await_lease_holders(ReplicaCalls& calls, ReplicasRef at, PartitionId partition,
                               Majority majority, Replies replies, TimePoint deadline);

// Completes when no lease on the partition can be valid any more. REQUIRES: the layout is joint.
// Errors: kUnavailable.
Task<Status> outlast_leases(ReplicaCalls& calls, PartitionId partition, TimePoint deadline);

}  // namespace covey
