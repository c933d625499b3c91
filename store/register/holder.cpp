#include "store/register/holder.h"

#include <algorithm>
#include <map>

#include "base/core/check.h"
#include "base/core/seeded_bug.h"
#include "store/register/damage.h"

namespace covey {

namespace {

std::optional<std::string> row_of(bool present, const Entry& entry) {
  if (!present || entry.tombstone) return std::nullopt;
  return entry.row;
}

// The row as it is sent. Its rank and what is written with it are the caller's.
Entry entry_of(const RegisterTable& table, RegisterTable::Write& write, const Mutation& mutation,
               const Entry& before) {
  Entry entry;
  entry.tombstone = write.tombstone;
  entry.hidden = write.hidden && !write.tombstone;
  entry.row = std::move(write.row);
  entry.operations.push_back(mutation.operation);
  for (const OperationId& id : before.operations)
    if (entry.operations.size() < kEntryOperationsMax) entry.operations.push_back(id);
  for (const Attachment& row : mutation.attachments) entry.names.push_back({row.owner, row.suffix});
  if (write.tombstone) return entry;
  if (auto inner = table.inline_attachment(entry.row)) {
    AttachmentName name{inner->first, std::move(inner->second)};
    if (std::find(entry.names.begin(), entry.names.end(), name) == entry.names.end())
      entry.names.push_back(std::move(name));
  }
  return entry;
}

}  // namespace

Task<Result<std::string>> Holder::execute(RegisterKey key, Mutation mutation, TimePoint deadline) {
  if (mutation.block && mutation.block->stored_at != calls_.self()) {
    const bool stored = co_await replica_.completes_quorum(key.partition, *mutation.block);
    if (!stored) co_return block_late();
    mutation.block.reset();
  }
  std::string store_key = register_store_key(key);
  if (!turns_.try_take(store_key)) {
    bool turn = co_await take_turn(store_key, deadline);
    if (!turn)
      co_return fail(ErrorCode::kOverloaded, "too many concurrent writes to this key; try again");
  }
  auto done = co_await execute_locked(std::move(key), store_key, std::move(mutation), deadline);
  turns_.release(store_key);
  co_return done;
}

Task<bool> Holder::take_turn(std::string store_key, TimePoint deadline) {
  while (true) {
    const TimePoint until = calls_.extended(deadline);
    const bool turn = co_await turns_.take(calls_.clock(), store_key, until);
    if (turn || calls_.clock().now() < until || !calls_.in_time(deadline)) co_return turn;
  }
}

Task<Result<std::string>> Holder::execute_locked(RegisterKey key, std::string store_key,
                                                 Mutation mutation, TimePoint deadline) {
  const RegisterTable* table = tables_.find(key.table);
  if (!table) co_return fail(ErrorCode::kInvalid, "internal error: unknown metadata table");
  const bool blind = table->blind(mutation);
  Error error = no_quorum();
  for (int tries = 0; tries < kMutationAttemptsMax; ++tries) {
    if (tries > 0) co_await calls_.back_off(deadline);
    if (!calls_.in_time(deadline)) break;
    // Replicas with another layout refuse at once, which would use up all attempts in a moment.
    // A takeover waits for a quorum until the deadline, and only one runs per partition.
    if (tries == kMutationAttemptsMax / 2)
      if (const auto held = holdings_.held(key.partition)) holdings_.drop(key.partition, *held);
    if (mutation.under != Ballot{} && holdings_.held(key.partition) != mutation.under)
      co_return fail(ErrorCode::kStale, "the leadership of the partition has changed");
    CO_TRY(Ballot ballot, co_await takeovers_.hold(key.partition, deadline));
    if (mutation.up_to && *mutation.up_to < ballot && !SEEDED_BUG("register-proposal-unbound"))
      co_return fail(ErrorCode::kConflict, "the request was superseded by a newer leader election",
                     std::string(kBallotAbove));
    if (!writer_.knows_fence(key.partition, ballot, mutation.fence)) {
      const Status open = co_await writer_.learn_fence(key, ballot, mutation.fence, deadline);
      if (open.is(ErrorCode::kStale)) co_return bucket_changed();
      if (!open) continue;
    }
    KeyState state;
    const KeyState* known = holdings_.learnt.find(store_key, ballot);
    if (known) state = *known;
    RegisterTable::Write write;
    if (blind) {
      CO_TRY(write, table->apply(std::nullopt, mutation));
      CHECK(write.companions.empty());
    } else {
      auto decided =
          co_await decide(*table, key, mutation, ballot, state, known != nullptr, deadline);
      if (!decided) {
        Setback& setback = decided.error();
        if (setback.error.detail == kSlowMetadata) co_return std::unexpected<Error>(setback.error);
        if (setback.again && setback.error.code != ErrorCode::kNoSpace) continue;
        if (!setback.again) holdings_.learnt.keep(store_key, std::move(state));
        co_return std::unexpected<Error>(std::move(setback.error));
      }
      write = std::move(*decided);
    }
    CO_TRY_STATUS(co_await load_write(key, write, mutation, deadline));
    if (mutation.block && !writer_.may_guard(key.partition)) co_return block_late();
    const std::optional<Rank> rank = holdings_.next_rank(key.partition, ballot);
    if (!rank) continue;
    AcceptRequest accept = accept_of(*table, key, write, mutation, state.entry, *rank);
    accept.guard = {state.unconfirmed, mutation.block};
    Lost lost{mutation.operation, *rank, {}, false, mutation.fence};
    // A change row needs no barrier: one that stands without its head is checked before it is told.
    for (const Companion& one : accept.companions)
      if (one.name.table != TableId::kChanges) lost.with.push_back(one.name);
    KeyState fresh = state_after(accept.entry);
    RowWriter::OnStored on_stored;
    if (mutation.on_stored) on_stored = std::bind_front(mutation.on_stored, *rank, write.reply);
    SendResult sent = co_await writer_.replicate(std::move(accept), deadline, std::move(on_stored));
    switch (sent.sending) {
      case Sending::kChosen:
        holdings_.learnt.keep(store_key, std::move(fresh));
        co_return std::move(write.reply);
      case Sending::kStale: co_return bucket_changed();
      case Sending::kNotSent: co_return std::unexpected<Error>(std::move(sent.error));
      case Sending::kFailed:
        holdings_.drop(key.partition, ballot);
        co_return std::unexpected<Error>(std::move(sent.error));
      case Sending::kRefused: holdings_.drop(key.partition, ballot); continue;  // never sent
      case Sending::kFloor: holdings_.saw(sent.floor.ballot); break;
      case Sending::kInDoubt: break;
    }
    lost.only_here = sent.only_here;
    auto written = co_await resolve(key, std::move(lost), table->can_repeat(mutation), deadline);
    if (written) co_return std::move(write.reply);
    error = std::move(written.error().error);
    if (!written.error().again) break;
  }
  co_return std::unexpected<Error>(std::move(error));
}

// Nothing may suspend between a write's rank and this replica's Accept, so its rows are loaded now.
Task<Status> Holder::load_write(const RegisterKey& key, const RegisterTable::Write& write,
                                const Mutation& mutation, TimePoint deadline) {
  AcceptRequest accept;
  accept.key = key, accept.fence = mutation.fence;
  accept.entry.tombstone = write.tombstone, accept.entry.row = write.row;
  for (const RegisterTable::Write::Companion& row : write.companions) {
    Companion one;
    one.name = {row.table, row.key};
    one.entry.tombstone = row.tombstone, one.entry.row = row.row;
    accept.companions.push_back(std::move(one));
  }
  if (holdings_.streams.records(key)) {
    const RegisterTable& table = *tables_.find(key.table);
    const auto change = table.change_of(key.key, mutation, write, {}, calls_.clock().wall_now());
    if (change) accept.companions.push_back({{change->table, change->key}, {}});
  }
  co_return co_await calls_.load_as_holder(accept, deadline);
}

Task<bool> Holder::learn_at_home(const RegisterTable& table, RegisterKey key,
                                 const Mutation& mutation, Ballot ballot, KeyState& state) {
  // A guard that fails leaves the write in doubt, so it has to be one that can start again.
  const bool may_guard = writer_.may_guard(key.partition) && table.can_repeat(mutation);
  if (!may_guard && !mutation.near) co_return false;
  auto own = co_await learner_.learn_here(std::move(key), ballot, mutation.near);
  if (!own || (own->unconfirmed && !may_guard)) co_return false;
  state = std::move(*own);
  co_return true;
}

// What the table makes of the key's state; learns it where that is needed.
Task<Attempt<RegisterTable::Write>> Holder::decide(const RegisterTable& table, RegisterKey key,
                                                   const Mutation& mutation, Ballot ballot,
                                                   KeyState& state, bool known,
                                                   TimePoint deadline) {
  if (!known) known = co_await learn_at_home(table, key, mutation, ballot, state);
  for (bool fresh = !known;; fresh = true) {
    if (fresh) {
      auto learnt = co_await learner_.learn(key, ballot, deadline);
      if (!learnt) co_return try_again(std::move(learnt.error()));
      state = std::move(*learnt);
    }
    const std::optional<std::string> current = row_of(state.present, state.entry);
    std::vector<CompanionRange> ranges = table.looks_at(key.key, current, mutation);
    if (state.unconfirmed && !ranges.empty()) continue;  // a guard covers the head alone
    std::vector<std::vector<CompanionRow>> companions;
    // Every change of a key with companions first commits a head in doubt, with its rows.
    if (!state.chosen && (!ranges.empty() || !state.companions.empty())) {
      auto committed = co_await writer_.commit(key, state, ballot, deadline);
      if (!committed) co_return std::unexpected<Setback>(std::move(committed.error()));
    }
    if (!ranges.empty()) {
      auto looked = co_await look_at(key, state, ballot, std::move(ranges), deadline);
      if (!looked) co_return std::unexpected<Setback>(std::move(looked.error()));
      companions = std::move(*looked);
    }
    const std::string_view remains = current ? std::string_view() : state.entry.row;
    auto write = table.apply_with(key.key, current, remains, companions, mutation);
    // A refusal rests on what a quorum says now, never on what was learnt before the request.
    if (!write && !fresh && !SEEDED_BUG("register-cached-412")) continue;
    // A refusal may rest only on a chosen row; and a row made from one that is not may need
    // attachments that one replica has, or move it aside.
    const bool hasty = SEEDED_BUG("register-412-on-unchosen") && !write;
    const bool rests = !write || !state.entry.names.empty() || !write->companions.empty();
    if (!state.chosen && !hasty && rests) {
      auto committed = co_await writer_.commit(key, state, ballot, deadline);
      if (!committed) co_return std::unexpected<Setback>(std::move(committed.error()));
    }
    if (write) co_return std::move(*write);
    // The client is refused only because of a chosen state that was learnt after it asked.
    CHECK((fresh && state.chosen) || hasty || SEEDED_BUG("register-cached-412"));
    co_return std::unexpected<Setback>(std::move(write.error()));
  }
}

// The rows that a table wants to see, all chosen. REQUIRES: the key's turn is held; `state` is
// chosen.
Task<Attempt<std::vector<std::vector<CompanionRow>>>> Holder::look_at(
    RegisterKey key, KeyState& state, Ballot ballot, std::vector<CompanionRange> ranges,
    TimePoint deadline) {
  std::vector<std::vector<CompanionRow>> rows;
  std::map<CompanionName, Companion> in_doubt;
  for (CompanionRange& range : ranges) {
    auto learnt = co_await learner_.learn_rows(key.partition, ballot, std::move(range), deadline);
    if (!learnt) co_return try_again(std::move(learnt.error()));
    rows.push_back(std::move(learnt->exist));
    for (size_t i = 0; i < learnt->in_doubt.size(); ++i) {
      Companion& one = *std::next(learnt->in_doubt.begin(), static_cast<ptrdiff_t>(i));
      const RegisterKey name{one.name.table, key.partition, one.name.key};
      auto change = co_await learner_.change_of(*tables_.find(name.table), name, one.entry.rank,
                                                learnt->from[i], ballot, deadline);
      if (!change) co_return try_again(std::move(change.error()));
      if (!*change) {
        in_doubt.emplace(one.name, std::move(one));
        continue;
      }
      // A write has one change row at most, so these two go first.
      state.companions.push_back(std::move(one)), state.companions.push_back(std::move(**change));
      auto committed = co_await writer_.commit(key, state, ballot, deadline);
      if (!committed) co_return std::unexpected<Setback>(std::move(committed.error()));
      co_return try_again();
    }
  }
  if (in_doubt.empty() || SEEDED_BUG("register-companion-in-doubt")) co_return rows;
  const bool all = in_doubt.size() < kCompanionsMax;
  // One place is left for a change row.
  for (auto& [name, one] : in_doubt)
    if (state.companions.size() + 1 < kCompanionsMax) state.companions.push_back(std::move(one));
  auto committed = co_await writer_.commit(key, state, ballot, deadline);
  if (!committed) co_return std::unexpected<Setback>(std::move(committed.error()));
  if (!all) co_return try_again();
  co_return rows;
}

// The write as it is sent under its rank. The holder alone decides whether it gets a change row:
// what a gateway knows of the bucket may be old.
AcceptRequest Holder::accept_of(const RegisterTable& table, const RegisterKey& key,
                                RegisterTable::Write& write, const Mutation& mutation,
                                const Entry& before, const Rank& rank) const {
  if (key.table == TableId::kEventStreams) {
    begin_cursors(write.row, rank);
  } else if (holdings_.streams.records(key)) {
    auto change = table.change_of(key.key, mutation, write, rank, calls_.clock().wall_now());
    if (change) write.companions.push_back(std::move(*change));
  }
  AcceptRequest accept;
  accept.key = key;
  accept.entry = entry_of(table, write, mutation, before);
  accept.entry.rank = rank;
  accept.attachments = mutation.attachments;
  accept.fence = mutation.fence;
  if (!write.companions.empty()) accept.companions = companions_of(write);
  return accept;
}

// The companions of a write as they are sent.
Companions Holder::companions_of(RegisterTable::Write& write) const {
  Companions companions;
  CHECK(write.companions.size() <= kCompanionsMax);
  for (RegisterTable::Write::Companion& row : write.companions) {
    Companion one;
    one.name = {row.table, std::move(row.key)};
    one.entry.tombstone = row.tombstone;
    if (!row.tombstone) one.entry.row = std::move(row.row);
    const RegisterTable* table = tables_.find(row.table);
    auto inner = table && !row.tombstone ? table->inline_attachment(one.entry.row) : std::nullopt;
    if (inner) one.entry.names.push_back({inner->first, std::move(inner->second)});
    companions.push_back(std::move(one));
  }
  return companions;
}

}  // namespace covey
