// Learner: what a quorum says of a partition's keys under a ballot that this node holds. Nothing
// below that ballot can be chosen afterwards.
#pragma once

#include <vector>

#include "store/register/calls.h"

namespace covey {

class Learner {
 public:
  Learner(ReplicaCalls& calls, Replica& replica, Holdings& holdings)
      : calls_(calls), replica_(replica), holdings_(holdings) {}

  // Errors: kStale (the ballot is lost), kUnavailable (no quorum answered).
  Task<Result<KeyState>> learn(RegisterKey key, Ballot ballot, TimePoint deadline);
  // The same if some replica is known to have a row above `above`. A quorum without that row waits
  // briefly for the others: overruling a write in flight would leave its outcome unknown.
  Task<Result<KeyState>> learn_above(RegisterKey key, Ballot ballot, Rank above,
                                     TimePoint deadline);

  // The same without a message, if this replica has a committed row or none. `near` may complete
  // the quorum. Else the state is `unconfirmed`. nullopt: use learn().
  Task<std::optional<KeyState>> learn_here(RegisterKey key, Ballot ballot,
                                           std::optional<NearAnswer> near);

  // The first rows of a range.
  struct Rows {
    std::vector<CompanionRow> exist;
    Companions in_doubt;       // of these, and tombstones among them
    std::vector<NodeId> from;  // for each of those: a replica that has it
  };
  Task<Result<Rows>> learn_rows(PartitionId partition, Ballot ballot, CompanionRange range,
                                TimePoint deadline);

  // The first positions of an event stream after `after` that lie below the ballot.
  struct Changes {
    struct At {
      Rank position;
      std::string key;
      Entry row;  // the highest that a replica with a position of it has
      bool chosen = false;
    };
    std::vector<At> all;
    Rank reach;  // there are no others up to here
  };
  Task<Result<Changes>> learn_changes(StreamName stream, Ballot ballot, Rank after, size_t limit,
                                      TimePoint deadline);

  // The change row that the replica `from` accepted with this companion in doubt. nullopt: there is
  // none. The head may have moved on, so whoever writes the companion again has to bring it along.
  Task<Result<std::optional<Companion>>> change_of(const RegisterTable& table, RegisterKey key,
                                                   Rank rank, NodeId from, Ballot ballot,
                                                   TimePoint deadline);

 private:
  Task<Result<KeyState>> judge(LearnRequest request, ReplicasRef at, Replies replies,
                               TimePoint deadline);
  // Asks the replica again, and takes that for its answer. True: the key is missing there now.
  Task<bool> again(const Request& request, NodeId node, Replies replies, TimePoint deadline);
  // The answers of a quorum.
  Task<Result<std::vector<Replies::Answer>>> ask_rows(ReplicasRef at, const Request& request,
                                                      Ballot ballot, TimePoint deadline);

  ReplicaCalls& calls_;
  Replica& replica_;
  Holdings& holdings_;
};

}  // namespace covey
