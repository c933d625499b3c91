// What became of a write whose answers were lost, and what stands beneath it.
#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/register/holder.h"

namespace covey {

namespace {

void add_missing(Companions& rows, Companions more) {
  for (Companion& one : more) {
    const bool there = std::any_of(rows.begin(), rows.end(), [&one](const Companion& known) {
      return known.name == one.name;
    });
    if (!there) rows.push_back(std::move(one));
  }
}

bool contains(const Entry& entry, const OperationId& id) {
  return std::find(entry.operations.begin(), entry.operations.end(), id) != entry.operations.end();
}

}  // namespace

Task<Attempt<void>> Holder::resolve(RegisterKey key, Lost lost, bool can_repeat,
                                    TimePoint deadline) {
  if (SEEDED_BUG("register-in-doubt-forgotten"))
    co_return fail(ErrorCode::kUnknownOutcome, "the outcome of the write is unknown");
  if (!SEEDED_BUG("register-look-up-same-ballot")) holdings_.drop(key.partition, lost.rank.ballot);
  const Found found = co_await look_up(std::move(key), std::move(lost), deadline);
  if (found == Found::kYes) co_return Attempt<void>();
  if (found == Found::kUnknown && !SEEDED_BUG("register-unknown-is-conflict"))
    co_return fail(ErrorCode::kUnknownOutcome,
                   "the outcome of the write is unknown; read the key to check");
  const ErrorCode code = can_repeat ? ErrorCode::kUnavailable : ErrorCode::kConflict;
  co_return std::unexpected(
      Setback({code, "another write was in progress; try again", {}}, can_repeat));
}

// Looked up under a higher ballot, so that what is not found can never be chosen any more.
Task<Holder::Found> Holder::look_up(RegisterKey key, Lost lost, TimePoint deadline) {
  // The row lies on this replica alone, and nobody has prepared above it here: nobody can have
  // learnt it. What is not found then was never written. (hold() raises the promise below before
  // it first suspends.)
  KvVersion after = 0;
  auto own = replica_.acceptor().partition(key.partition, after);
  bool unseen = lost.only_here && own && own->promised == lost.rank.ballot;
  const uint64_t foreign = holdings_.promises(key.partition);
  holdings_.saw(lost.rank.ballot);
  bool once_found = false;      // it may have been chosen and read, whatever stands there later
  std::optional<Rank> barrier;  // that this look-up has sent, and a rival holder has interrupted
  while (calls_.in_time(deadline)) {
    auto ballot = co_await takeovers_.hold(key.partition, deadline);
    if (!ballot) break;
    if (*ballot <= lost.rank.ballot && !SEEDED_BUG("register-look-up-same-ballot")) {
      holdings_.drop(key.partition, *ballot);
      continue;
    }
    auto state = co_await learner_.learn(key, *ballot, deadline);
    if (!state) {
      co_await calls_.back_off(deadline);
      continue;
    }
    bool found = contains(state->entry, lost.operation);
    // Under a fence it is not enough that the row stands: somebody may have carried it on without
    // one, after the bucket had changed. A quorum has to take it under this fence.
    if (found && state->chosen && lost.fence.bucket.is_zero()) {
      holdings_.learnt.keep(register_store_key(key), *state);
      co_return Found::kYes;
    }
    Rank at = state->present ? state->entry.rank : state->floor;
    unseen = unseen && holdings_.promises(key.partition) == foreign;
    // Had the operation been chosen, the look before the barrier or this one would have met it.
    const bool own_barrier = state->present && barrier == at;
    if (!found && (once_found || (at >= lost.rank && !unseen && !own_barrier)))
      co_return Found::kUnknown;
    // Only a chosen row above the attempt hides it for good: one that is not may lie on a replica
    // that the next holder does not hear, while it hears this one. So that is re-committed first.
    // Nor does it hide companions of the attempt.
    const bool hidden =
        lost.with.empty() && (state->chosen || SEEDED_BUG("register-look-up-beneath-unchosen"));
    if (!found && at >= lost.rank && state->present && hidden) co_return Found::kNo;
    if (!found && !lost.with.empty() && !own_barrier && !SEEDED_BUG("register-barrier-of-head")) {
      auto rows = co_await beneath(key.partition, *ballot, lost.with, lost.rank, deadline);
      if (rows) {
        add_missing(state->companions, std::move(*rows));
      } else {
        co_await calls_.back_off(deadline);
        continue;
      }
    }
    Fence under = found ? lost.fence : Fence{};
    SendResult sent = co_await writer_.recommit(key, std::move(*state), *ballot, under, deadline);
    if (sent.sending == Sending::kChosen) co_return found ? Found::kYes : Found::kNo;
    if (sent.sending == Sending::kStale || sent.sending == Sending::kNotSent) break;
    // Sent again under a higher rank: what is looked for may now stand there.
    if (found) lost.rank = std::max(lost.rank, sent.rank), once_found = true;
    if (!found && sent.rank != Rank{} && sent.sending != Sending::kRefused) barrier = sent.rank;
    co_await calls_.back_off(deadline);
  }
  co_return Found::kUnknown;
}

// What stands in the companions of a write that may be lost. kStale: that write, or a later one,
// stands there.
Task<Result<Companions>> Holder::beneath(PartitionId partition, Ballot ballot, CompanionNames names,
                                         Rank attempt, TimePoint deadline) {
  Companions rows;
  for (CompanionName& name : names) {
    RegisterKey key{name.table, partition, name.key};
    CO_TRY(KeyState state, co_await learner_.learn(std::move(key), ballot, deadline));
    if (state.present && state.entry.rank >= attempt)
      co_return fail(ErrorCode::kStale, "a replica has already accepted this write or a later one");
    if (!state.present) state.entry.tombstone = true;
    rows.push_back({std::move(name), std::move(state.entry)});
  }
  co_return rows;
}

// For a gateway that lost the holder's answer. That holder may still be at work, but only up to the
// ballot of `known`, which the look-up ends. And what it got chosen has a rank above `known`.
Task<Result<std::string>> Holder::find(RegisterKey key, Mutation mutation, Rank known,
                                       TimePoint deadline) {
  auto unknown = fail(ErrorCode::kUnknownOutcome,
                      "the outcome of the write is unknown; read the key to check");
  if (!can_find(key, mutation)) co_return unknown;
  std::string store_key = register_store_key(key);
  PrepareRequest prepare;
  prepare.key.partition = key.partition;
  const bool loaded = co_await replica_.load(prepare, calls_.extended(deadline));
  if (!loaded) co_return unknown;
  bool turn = co_await take_turn(store_key, deadline);
  if (!turn) co_return unknown;
  // Nothing that is not found is ever below the zero rank: never "not written".
  const Rank lowest = known == Rank{} ? Rank{} : Rank{known.ballot, known.seq + 1};
  Lost lost{mutation.operation, lowest, {}, false, mutation.fence};
  Found found = co_await look_up(key, std::move(lost), deadline);
  turns_.release(store_key);
  if (found == Found::kYes && !tables_.find(key.table)->has_reply(mutation))
    co_return std::string();
  if (found == Found::kNo) co_return fail(ErrorCode::kConflict, "the write was lost in transit");
  co_return unknown;
}

}  // namespace covey
