// RowWriter: sends rows to the replicas under a ballot that this node holds.
//
// A ballot under which a row was sent without reaching a quorum is given up. So no learnt state
// under a held ballot is ever older than a row that may have been chosen, and nothing needs to be
// pinned: whoever comes next prepares above and learns.
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "store/register/attempt.h"
#include "store/register/calls.h"
#include "store/register/notices.h"

namespace covey {

enum class Sending {
  kChosen,
  kRefused,  // by this replica: nobody has the row, the ballot is lost
  kFloor,    // a replica lacks the key and its floor is above the row
  kStale,    // the bucket's generation is fenced out
  kInDoubt,  // too few answers: the row may be chosen yet
  kFailed,
  kNotSent,  // this replica's disk takes no more: nobody has the row, the ballot is still held
};
struct SendResult {
  Sending sending = Sending::kFailed;
  Rank rank;
  Rank floor;
  bool only_here = false;  // every other replica refused the row, for good
  Error error{ErrorCode::kUnavailable, {}, {}};
};

// Follows the writes of a holder, for code that depends on their order.
class WriteObserver {
 public:
  virtual ~WriteObserver() = default;
  // Called before a row is sent. The result, unless it is empty, is called with the outcome before
  // the write returns.
  using OnOutcome = std::function<void(Sending)>;
  virtual OnOutcome on_send(const AcceptRequest& accept) = 0;
  // Called before a learnt state is written again under `rank`. It may add companions.
  virtual void on_recommit(const RegisterKey& key, const Rank& rank, KeyState& state) = 0;
};

class RowWriter {
 public:
  RowWriter(ReplicaCalls& calls, Replica& replica, Holdings& holdings, CommitNotices& notices,
            WriteObserver& observer)
      : calls_(calls),
        replica_(replica),
        holdings_(holdings),
        notices_(notices),
        observer_(observer) {}

  // A row with what it was written with: `accept` is a kAccept whose key, entry, companions,
  // attachments, fence, repair and guard are set. REQUIRES: the key's turn is held; entry.rank is
  // fresh, under a ballot held a moment ago. `on_stored`: the row is durable here, and not chosen
  // yet.
  using OnStored = std::function<void(NodeMask named)>;
  Task<SendResult> replicate(AcceptRequest&& accept, TimePoint deadline, OnStored on_stored = {});
  // Whether a guard saves a round trip between sites, and is likely to hold.
  bool may_guard(PartitionId partition) const;

  // Writes the state that was learnt again, under a new rank and with all that belongs to it. It is
  // then known to be chosen. REQUIRES: the key's turn is held.
  Task<SendResult> recommit(RegisterKey key, KeyState state, Ballot ballot, Fence fence,
                            TimePoint deadline);
  // The same for a state in doubt on which something is to rest: `state` is then the chosen one.
  Task<Attempt<void>> commit(RegisterKey key, KeyState& state, Ballot ballot, TimePoint deadline);

  // This replica may have missed a fence while it was away. It would then take a row that all
  // others refuse, and the next holder would find that row and commit it. So a quorum is asked
  // before the first write to a bucket under a ballot.
  bool knows_fence(PartitionId partition, const Ballot& ballot, const Fence& fence) const;
  // Errors: kStale (the generation is fenced out), kUnavailable.
  Task<Status> learn_fence(RegisterKey key, Ballot ballot, Fence fence, TimePoint deadline);

 private:
  Task<SendResult> send(AcceptRequest accept, TimePoint deadline, OnStored on_stored);
  // Waits until another replica has taken a guarded row, then stores it here. False: none did.
  Task<bool> pass_guard(ReplicasRef at, AcceptRequest accept, Replies replies, TimePoint until);
  void pause_guards(PartitionId partition);

  // The attachments that the state names. Errors: kUnavailable: one may be on a replica that does
  // not answer.
  Task<Result<std::vector<Attachment>>> attachments_of(PartitionId partition, const KeyState& state,
                                                       TimePoint deadline);

  Task<void> raise_fence(PartitionId partition, Fence missed);

  ReplicaCalls& calls_;
  Replica& replica_;
  Holdings& holdings_;
  CommitNotices& notices_;
  WriteObserver& observer_;
  std::map<std::pair<PartitionId, BucketId>, Ballot> fences_learnt_;  // up to kFencesLearntMax
  std::map<PartitionId, TimePoint> no_guards_until_;
};

}  // namespace covey
