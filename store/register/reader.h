// KeyReader: reads a register on a quorum, without a ballot. Equal ranks on a quorum are the
// answer; where they differ, the highest row is relayed unchanged, or the partition's holder
// settles the key.
#pragma once

#include <vector>

#include "store/register/router.h"

namespace covey {

class KeyReader {
 public:
  KeyReader(ReplicaCalls& calls, Replica& replica, Holdings& holdings, CommitNotices& notices,
            Router& router, const TableSet& tables)
      : calls_(calls),
        replica_(replica),
        holdings_(holdings),
        notices_(notices),
        router_(router),
        tables_(tables) {}

  // As Registers::read.
  Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence, TimePoint deadline);
  // What the replicas that answer have, though they may be no quorum: the highest row, which may
  // never have been chosen. Writes nothing. Errors: kStale, kUnavailable (none answers), kCorrupt.
  Task<Result<ReadResult>> read_left(RegisterKey key, bool with_inline, Fence fence,
                                     TimePoint deadline);

  struct Wanted {
    RegisterKey key;
    bool with_inline = false;
    Fence fence;
    TimePoint deadline;
    bool first_try = true;
  };
  // What a replica's Yes with the row means. An inline body that it lacks is fetched.
  Task<Result<ReadResult>> result_of(Wanted wanted, Reply reply);

 private:
  // What the answers so far say.
  struct Judged {
    bool decided = false;
    bool missing = true;
    bool committed = false;
    Rank rank;
    std::vector<NodeId> agree;
    NodeMask named = 0;
    NodeId highest_at;
  };
  static Judged judge(const Replicas& at, const Replies& replies);
  Task<Attempt<ReadResult>> read_once(Wanted wanted, ReplicasRef at);
  // Has the highest row taken by a quorum.
  Task<Attempt<ReadResult>> relay(Wanted wanted, ReplicasRef at, Judged judged);
  // The row from a replica that has it.
  Task<Attempt<Reply>> fetch(RegisterKey key, Judged judged, Want want, Fence fence,
                             TimePoint deadline);

  ReplicaCalls& calls_;
  Replica& replica_;
  Holdings& holdings_;
  CommitNotices& notices_;
  Router& router_;
  const TableSet& tables_;
};

}  // namespace covey
