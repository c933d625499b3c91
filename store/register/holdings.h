// Holdings: which partitions this node holds, under which ballots, and what it has learnt of their
// keys under these. State alone: holder.h takes partitions over and writes their keys.
#pragma once

#include <map>
#include <optional>

#include "base/async/clock.h"
#include "store/register/acceptor.h"
#include "store/register/held_event_streams.h"
#include "store/register/learnt.h"

namespace covey {

class Holdings {
 public:
  // `boot` is this node's boot epoch: no two processes of a node make the same ballot.
  Holdings(const TableSet& tables, const NodeId& self, uint32_t boot)
      : tables_(tables), tag_(node_tag(self)), boot_(boot) {}

  // nullopt: not held, or not open yet.
  std::optional<Ballot> held(PartitionId partition) const;
  // The next rank under the ballot; nullopt: it is not held any more.
  std::optional<Rank> next_rank(PartitionId partition, const Ballot& ballot);
  // The last rank that was given in the partition. REQUIRES: it was taken.
  Rank last_rank(PartitionId partition) const;
  // Also before it is open.
  bool holds(PartitionId partition, const Ballot& ballot) const;

  // A ballot above all that were seen.
  Ballot next_ballot(uint32_t epoch) { return {epoch, ++counter_, tag_, boot_}; }
  // A quorum promised the ballot.
  void take(PartitionId partition, const Ballot& ballot);
  // The event streams of the partition are learnt, so its keys may be written.
  void open(PartitionId partition) { holdings_[partition].open = true; }
  // The ballot is given up, if it is still held.
  void drop(PartitionId partition, const Ballot& ballot);
  // The layout epoch has changed: ballots and what was learnt under them are void.
  void drop_all();

  void saw(const Ballot& ballot) { counter_ = std::max(counter_, ballot.counter); }
  // A row of this ballot stands somewhere: whoever wrote it took the partition over.
  void heard(const RegisterKey& key, const Ballot& ballot);
  // This replica promised the ballot, or took a row under it, for another node.
  void promised(PartitionId partition, const Ballot& ballot, const Clock& clock);
  // When it first did so for this ballot. nullopt: that is not the last of another node.
  std::optional<TimePoint> promised_since(PartitionId partition, const Ballot& ballot) const;
  // How often it did so since it started.
  uint64_t promises(PartitionId partition) const;

  LearntStates learnt;
  HeldEventStreams streams;

 private:
  struct Holding {
    Ballot ballot;
    bool held = false, open = false;
    uint64_t seq = 0;
    uint64_t promises = 0;
    Ballot rival;
    TimePoint rival_since;
  };

  const TableSet& tables_;
  const uint64_t tag_;
  const uint32_t boot_;
  uint64_t counter_ = 0;  // of the highest ballot seen
  std::map<PartitionId, Holding> holdings_;
};

}  // namespace covey
