// Settling: a key's state is made one that a quorum has, under one rank.
#include "base/core/seeded_bug.h"
#include "store/register/holder.h"

namespace covey {

// Also a row that is known to be committed is written again, for a floor or a higher promise may
// keep it from the others for ever. A quorum without the replica that holds a row in doubt says
// nothing about that row: it is `above` that has what the quorum chose written over it.
Task<Status> Holder::settle(RegisterKey key, Rank above, TimePoint deadline) {
  const RegisterKey head = head_of(key);
  const std::string store_key = register_store_key(head);
  bool turn = co_await take_turn(store_key, deadline);
  if (!turn)
    co_return fail(ErrorCode::kOverloaded, "too many concurrent writes to this key; try again");
  Status done = std::unexpected<Error>(no_quorum());
  while (calls_.in_time(deadline)) {
    auto ballot = co_await takeovers_.hold(key.partition, deadline);
    if (!ballot) {
      done = std::unexpected<Error>(std::move(ballot.error()));
      break;
    }
    if (*ballot < above.ballot) {
      holdings_.saw(above.ballot);
      holdings_.drop(key.partition, *ballot);
      continue;
    }
    auto settled = co_await settle_under(*ballot, head, key, above, deadline);
    if (settled) {
      done = Status();
      break;
    }
    if (settled.error().error.code == ErrorCode::kNoSpace) {
      done = std::unexpected<Error>(std::move(settled.error().error));
      break;
    }
    co_await calls_.back_off(deadline);
  }
  turns_.release(store_key);
  co_return done;
}

Task<Result<std::optional<Entry>>> Holder::settle_change(RegisterKey key, Ballot ballot,
                                                         TimePoint deadline) {
  RegisterKey head = head_of(key);
  const std::string store_key = register_store_key(head);
  bool turn = co_await take_turn(store_key, deadline);
  if (!turn)
    co_return fail(ErrorCode::kOverloaded, "too many concurrent writes to this key; try again");
  auto settled = co_await settle_under(ballot, std::move(head), std::move(key), Rank{}, deadline);
  turns_.release(store_key);
  if (!settled) co_return std::unexpected<Error>(std::move(settled.error().error));
  co_return std::move(*settled);
}

// The key itself, unless it is a companion.
RegisterKey Holder::head_of(const RegisterKey& key) const {
  const RegisterTable* table = tables_.find(key.table);
  auto name = table ? table->head_of(key.key) : std::nullopt;
  return name ? RegisterKey{name->first, key.partition, std::move(name->second)} : key;
}

bool Holder::passed(const RegisterKey& key, const Rank& rank) const {
  if (key.table != TableId::kChanges || SEEDED_BUG("feed-revived")) return false;
  const HeldEventStreams::Stream* stream =
      holdings_.streams.find(stream_of(key.partition, key.key));
  return stream && rank <= stream->floor;
}

// A companion is written together with its head, which is therefore committed first.
Task<Attempt<std::optional<Entry>>> Holder::settle_under(Ballot ballot, RegisterKey head,
                                                         RegisterKey key, Rank above,
                                                         TimePoint deadline) {
  const bool companion = head.table != key.table || head.key != key.key;
  auto state = co_await learner_.learn_above(head, ballot, above, deadline);
  if (!state) co_return try_again(std::move(state.error()));
  if (companion && !state->chosen) {
    auto committed = co_await writer_.commit(head, *state, ballot, deadline);
    if (!committed) co_return std::unexpected<Setback>(std::move(committed.error()));
  }
  Result<KeyState> row = *state;
  if (companion) row = co_await learner_.learn(key, ballot, deadline);
  if (!row) co_return try_again(std::move(row.error()));
  std::optional<Entry> chosen;
  // A change row that was told is never written again: others may have forgotten a later one.
  if (passed(key, row->entry.rank)) {
    if (passed(key, Rank{above.ballot, above.seq + 1}) || above == Rank{}) co_return chosen;
    row = KeyState();
  }
  if (row->present) chosen = row->entry;
  const bool stands = above == Rank{} || (row->present && above < row->entry.rank);
  const bool enough = row->on_quorum || (row->chosen && SEEDED_BUG("register-settle-flagged"));
  if (enough && stands) {
    if (row->present) notices_.add(key, row->entry);
    co_return chosen;
  }
  if (companion && row->present && !row->chosen) {
    auto change = co_await learner_.change_of(*tables_.find(key.table), key, row->entry.rank,
                                              row->from, ballot, deadline);
    if (!change) co_return try_again(std::move(change.error()));
    if (*change) state->companions.push_back(std::move(**change));
  }
  if (companion) {
    if (!row->present) row->entry.tombstone = true;
    state->companions.push_back({{key.table, key.key}, std::move(row->entry)});
  }
  auto committed = co_await writer_.commit(std::move(head), *state, ballot, deadline);
  if (!committed) co_return std::unexpected<Setback>(std::move(committed.error()));
  if (chosen) chosen->rank = state->entry.rank;
  co_return chosen;
}

}  // namespace covey
