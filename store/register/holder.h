// Holder: the node that holds a partition writes its keys (docs/internals/protocol.md). It takes
// the partition over where it has to, learns what stands, decides, and has the row chosen.
#pragma once

#include <string>
#include <vector>

#include "store/register/learner.h"
#include "store/register/takeover.h"
#include "store/register/turns.h"
#include "store/register/writer.h"

namespace covey {

inline constexpr int kMutationAttemptsMax = 16;
// The detail of a kConflict: the holder's ballot is above Mutation::up_to, and nothing was written.
inline constexpr std::string_view kBallotAbove = "ballot-above";

// REQUIRES of every call: this node replicates the key's partition. Who asks makes sure that a
// mutation comes here once (router.h, proposals.h).
class Holder {
 public:
  Holder(ReplicaCalls& calls, Replica& replica, Holdings& holdings, CommitNotices& notices,
         const TableSet& tables, WriteObserver& observer)
      : calls_(calls),
        replica_(replica),
        holdings_(holdings),
        notices_(notices),
        tables_(tables),
        learner_(calls, replica, holdings),
        writer_(calls, replica, holdings, notices, observer),
        takeovers_(calls, replica, holdings, learner_, writer_) {}

  // As Registers::mutate.
  Task<Result<std::string>> execute(RegisterKey key, Mutation mutation, TimePoint deadline);
  // What became of a mutation that another holder may have executed: its reply if it stands.
  // `known`: a rank that had been given before the mutation was proposed, with `up_to` its ballot;
  // zero: it was proposed without. Errors: kConflict (it was not written, and never will be),
  // kUnknownOutcome (also where it stands, but its reply is lost).
  Task<Result<std::string>> find(RegisterKey key, Mutation mutation, Rank known,
                                 TimePoint deadline);
  // Whether find() can say anything of the mutation.
  bool can_find(const RegisterKey& key, const Mutation& mutation) const {
    const RegisterTable* table = tables_.find(key.table);
    return table && table->can_repeat(mutation);
  }
  bool is_blind(const RegisterKey& key, const Mutation& mutation) const {
    const RegisterTable* table = tables_.find(key.table);
    return table && table->blind(mutation);
  }
  // Makes the key's state one that a quorum has under one rank, and a rank above `above`, unless
  // the key is missing there. Errors: kUnavailable, kNoSpace, kOverloaded.
  Task<Status> settle(RegisterKey key, Rank above, TimePoint deadline);
  // The chosen state of a change row; it is settled first if it is in doubt. nullopt: there is
  // none. Errors: kUnavailable, kStale, kNoSpace, kOverloaded.
  Task<Result<std::optional<Entry>>> settle_change(RegisterKey key, Ballot ballot,
                                                   TimePoint deadline);

  Takeovers& takeovers() { return takeovers_; }
  Learner& learner() { return learner_; }
  // Writes that wait for one key.
  size_t longest_queue() const { return turns_.longest(); }

 private:
  // ---- holder.cpp: what a mutation makes of a key
  // False: the deadline came first, or too many wait.
  Task<bool> take_turn(std::string store_key, TimePoint deadline);
  Task<Result<std::string>> execute_locked(RegisterKey key, std::string store_key,
                                           Mutation mutation, TimePoint deadline);
  Task<Status> load_write(const RegisterKey& key, const RegisterTable::Write& write,
                          const Mutation& mutation, TimePoint deadline);
  // What can be known of a key that is not cached, without a round trip to another site.
  Task<bool> learn_at_home(const RegisterTable& table, RegisterKey key, const Mutation& mutation,
                           Ballot ballot, KeyState& state);
  Task<Attempt<RegisterTable::Write>> decide(const RegisterTable& table, RegisterKey key,
                                             const Mutation& mutation, Ballot ballot,
                                             KeyState& state, bool known, TimePoint deadline);
  Task<Attempt<std::vector<std::vector<CompanionRow>>>> look_at(RegisterKey key, KeyState& state,
                                                                Ballot ballot,
                                                                std::vector<CompanionRange> ranges,
                                                                TimePoint deadline);
  AcceptRequest accept_of(const RegisterTable& table, const RegisterKey& key,
                          RegisterTable::Write& write, const Mutation& mutation,
                          const Entry& before, const Rank& rank) const;
  Companions companions_of(RegisterTable::Write& write) const;

  // ---- look_up.cpp: what became of a write whose answers were lost
  struct Lost {
    OperationId operation;
    Rank rank;  // under which it was sent
    CompanionNames with;
    bool only_here = false;  // SendResult
    Fence fence;
  };
  enum class Found { kYes, kNo, kUnknown };
  // The same for a write of this holder. It may be tried again if it was not written.
  Task<Attempt<void>> resolve(RegisterKey key, Lost lost, bool can_repeat, TimePoint deadline);
  Task<Found> look_up(RegisterKey key, Lost lost, TimePoint deadline);
  Task<Result<Companions>> beneath(PartitionId partition, Ballot ballot, CompanionNames names,
                                   Rank attempt, TimePoint deadline);

  // ---- settle.cpp
  RegisterKey head_of(const RegisterKey& key) const;
  // Whether every cursor has passed this rank of a change row.
  bool passed(const RegisterKey& key, const Rank& rank) const;
  // Returns the key's row.
  Task<Attempt<std::optional<Entry>>> settle_under(Ballot ballot, RegisterKey head, RegisterKey key,
                                                   Rank above, TimePoint deadline);

  ReplicaCalls& calls_;
  Replica& replica_;
  Holdings& holdings_;
  CommitNotices& notices_;
  const TableSet& tables_;
  Learner learner_;
  RowWriter writer_;
  Takeovers takeovers_;
  KeyTurns turns_;
};

}  // namespace covey
