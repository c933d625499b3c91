// Takeovers: makes this node a partition's holder, by a ballot that a quorum of its replicas
// promises. It learns the partition's event streams before the first write, since they decide which
// writes get a change row.
#pragma once

#include <map>

#include "base/async/event.h"
#include "store/register/learner.h"
#include "store/register/writer.h"

namespace covey {

class Takeovers {
 public:
  Takeovers(ReplicaCalls& calls, Replica& replica, Holdings& holdings, Learner& learner,
            RowWriter& writer)
      : calls_(calls), replica_(replica), holdings_(holdings), learner_(learner), writer_(writer) {}

  // The ballot under which this node holds the partition: at once, if it does. Errors:
  // kUnavailable (no quorum answered, or this node is no replica; with detail kDamagedPromise
  // another replica can still hold it), kNoSpace, kCorrupt.
  Task<Result<Ballot>> hold(PartitionId partition, TimePoint deadline);

 private:
  struct Takeover {
    bool under_way = false;
    Event ended;
  };
  struct Promised {
    Ballot ballot;
    bool has_streams = false;  // a replica of the quorum has stream rows
  };
  // Until when this node leaves the partition to a rival at another site that has just taken it.
  TimePoint end_of_rivals_turn(const Replicas& at, PartitionId partition,
                               const Ballot& promised) const;
  Task<Result<Promised>> prepare(PartitionId partition, TimePoint deadline);
  Task<Status> take_over(PartitionId partition, TimePoint deadline);
  Task<Status> learn_streams(PartitionId partition, Ballot ballot, TimePoint deadline);

  ReplicaCalls& calls_;
  Replica& replica_;
  Holdings& holdings_;
  Learner& learner_;
  RowWriter& writer_;
  std::map<PartitionId, Takeover> takeovers_;
};

}  // namespace covey
