// EventStreamHolder: the door to the event streams of the partitions that this node holds
// (protocol.md, "Event streams"). It reads their changes in the order of their positions.
// features/events/core tells them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "store/register/holder.h"

namespace covey {

struct ChangePage {
  struct Change {
    Rank position;
    std::string key;  // of the change row
    // The row is certainly chosen. A rank above the position says that the thing has changed again,
    // or that the row was written again: it comes once more at that rank.
    Rank rank;
    std::string row;
  };
  std::vector<Change> changes;  // by position
  size_t positions = 0;         // that were looked at; some have no change to tell
  Rank reach;                   // no other change will ever be chosen up to here
  bool more = false;            // the next page may have changes already
};

class EventStreamHolder {
 public:
  // Everything outlives it.
  EventStreamHolder(ReplicaCalls& calls, Replica& replica, Holdings& holdings, Holder& holder)
      : calls_(calls), replica_(replica), holdings_(holdings), holder_(holder) {}

  // nullopt: this node does not hold the partition.
  std::optional<Ballot> held(PartitionId partition) const;
  bool replica(PartitionId partition) const;
  // Whether writes of the partition come to this node, as far as it knows who answers.
  bool first(PartitionId partition) const;
  // The node that they come to. nullopt: the partition has no replicas yet.
  std::optional<NodeId> first_node(PartitionId partition) const;
  // As Takeovers::hold.
  Task<Result<Ballot>> hold(PartitionId partition, TimePoint deadline) {
    return holder_.takeovers().hold(partition, deadline);
  }
  // The event stream's chosen row; empty: none. REQUIRES: the partition is held.
  std::string_view row(const StreamName& stream) const;
  // This node holds the partition, and knows that no link subscribes to the event stream.
  bool unlinked(const StreamName& stream) const;
  // Every later write of the partition has a higher rank. REQUIRES: the partition is held.
  Rank last_rank(PartitionId partition) const { return holdings_.last_rank(partition); }
  // As HeldEventStreams::on_change.
  void on_change(std::function<void(const StreamName&)> call) {
    holdings_.streams.on_change = std::move(call);
  }

  // Errors of the following: kStale (the ballot is lost), kUnavailable.

  // The changes of the first `limit` positions after `after`.
  Task<Result<ChangePage>> page(StreamName stream, Ballot ballot, Rank after, size_t limit,
                                TimePoint deadline);
  // The first rows of a range of heads or of their companions, for a walk over what exists. A row
  // that is not among them is never chosen without a change row for links. Fewer than `limit`:
  // there are no more. REQUIRES: the writes from before the stream row have ended.
  Task<Result<std::vector<CompanionRow>>> rows(PartitionId partition, Ballot ballot,
                                               CompanionRange range, TimePoint deadline);
  // A quorum still promises the ballot.
  Task<Status> confirm(StreamName stream, Ballot ballot, TimePoint deadline);
  // As Registers::mutate, by this node and under `mutation.under`.
  Task<Result<std::string>> write(RegisterKey key, Mutation mutation, TimePoint deadline) {
    return holder_.execute(std::move(key), std::move(mutation), deadline);
  }

 private:
  Task<Status> await_writes(PartitionId partition, Rank last, HeldEventStreams::Writes which,
                            TimePoint deadline);
  Task<Result<ChangePage>> own_page(StreamName stream, Ballot ballot, Rank after, size_t limit,
                                    TimePoint deadline);
  Task<Result<ChangePage>> inherited_page(StreamName stream, Ballot ballot, Rank after,
                                          size_t limit, TimePoint deadline);

  ReplicaCalls& calls_;
  Replica& replica_;
  Holdings& holdings_;
  Holder& holder_;
};

}  // namespace covey
