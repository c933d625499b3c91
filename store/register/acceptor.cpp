#include "store/register/acceptor.h"

#include <algorithm>

#include "base/core/check.h"
#include "base/core/seeded_bug.h"
#include "store/meta/body_rows.h"
#include "store/meta/refused.h"
#include "store/register/walk.h"

namespace covey {

TableSet::TableSet(const std::vector<const RegisterTable*>& tables) : all_(tables) {
  for (const RegisterTable* table : tables) tables_[static_cast<uint8_t>(table->id())] = table;
  for (const RegisterTable* table : tables_)
    if (table && table->counts()) counted_.push_back(table);
}

Acceptor::Outcome refusal(const Error& error) {
  Acceptor::Outcome out;
  out.reply.answer = Answer::kError;
  out.reply.code = error.code;
  out.reply.message = error.message;
  out.reply.detail = error.detail;
  return out;
}

namespace {

Acceptor::Outcome nack(const Ballot& promised, KvVersion after, bool never = false) {
  Acceptor::Outcome out;
  out.reply.answer = Answer::kNack;
  out.reply.promised = promised;
  out.reply.never = never;
  out.after = after;
  return out;
}

// Adds what the entry in `out` was accepted with. The refusal if that cannot be read.
std::optional<Acceptor::Outcome> add_companions(Kv& kv, PartitionId id, Acceptor::Outcome& out) {
  const Entry& head = out.reply.entry;
  for (const CompanionName& name : head.companions) {
    auto stored = kv.get(register_store_key({name.table, id, name.key}));
    if (!stored) return refusal(stored.error());
    Companion one;
    one.name = name;
    if (*stored) {
      auto entry = decode_entry((*stored)->bytes);
      if (!entry) return refusal(entry.error());
      one.entry = std::move(*entry);
      out.after = std::max(out.after, (*stored)->version);
    } else {  // a tombstone, collected since
      one.entry.rank = head.rank;
      one.entry.tombstone = true;
    }
    one.entry.committed = false;
    if (one.entry.rank == head.rank) out.reply.companions.push_back(std::move(one));
  }
  return std::nullopt;
}

}  // namespace

Result<PartitionState> Acceptor::partition(PartitionId partition, KvVersion& after) {
  TRY(std::optional<KvValue> stored, kv_.get(partition_store_key(partition)));
  if (!stored) return PartitionState{};
  after = std::max(after, stored->version);
  return decode_partition_state(stored->bytes);
}

static void put_fence(PartitionId partition, const Fence& fence, WriteBatch& batch) {
  std::string value;
  Writer w(value);
  w.u8(1);  // format
  w.u64(fence.generation);
  batch.put(fence_store_key(partition, fence.bucket), std::move(value));
}

std::optional<Acceptor::Outcome> Acceptor::fenced(PartitionId partition, const Fence& fence,
                                                  bool* is_newer) {
  if (fence.bucket.is_zero()) return std::nullopt;
  auto stored = kv_.get(fence_store_key(partition, fence.bucket));
  if (!stored) return refusal(stored.error());
  // No generation is older than the first.
  if (is_newer) *is_newer = fence.generation > 1;
  if (!*stored) return std::nullopt;
  Reader r((*stored)->bytes);
  r.u8();  // format
  uint64_t lowest = r.u64();
  if (!r.done())
    return refusal(
        Error{ErrorCode::kCorrupt, "corrupt metadata record: invalid bucket generation", {}});
  if (is_newer) *is_newer = fence.generation > lowest;
  if (fence.generation >= lowest) return std::nullopt;
  Outcome out;
  out.reply.answer = Answer::kStale;
  out.after = (*stored)->version;
  return out;
}

bool has_event_streams(Kv& kv, PartitionId id) {
  const std::string streams = register_store_prefix(TableId::kEventStreams, id);
  auto it = kv.scan(streams, prefix_end(streams));
  return it->valid() || !it->status();
}

Acceptor::Outcome Acceptor::prepare(PartitionId id, const Ballot& ballot) {
  Outcome out;
  auto state = partition(id, out.after);
  if (!state) return refusal(state.error());
  if (ballot < state->promised) return nack(state->promised, out.after);
  out.reply.promised = ballot;
  if (has_event_streams(kv_, id)) out.reply.text.emplace();
  if (ballot == state->promised) return out;
  history_.begin(id, state->promised);
  state->promised = ballot;
  out.batch.put(partition_store_key(id), encode_partition_state(*state));
  out.batch.use_reserve();  // without a promise nobody could take over, not even for deletes
  return out;
}

Acceptor::Outcome Acceptor::learn(const RegisterKey& key, const Ballot& ballot) {
  KvVersion after = 0;
  auto state = partition(key.partition, after);
  if (!state) return refusal(state.error());
  // Only under exactly this promise: else a row accepted in between could be missed.
  const bool lenient = SEEDED_BUG("register-learn-below-promise");
  if (ballot != state->promised && !lenient) return nack(state->promised, after);
  Outcome out = read(key, Want::kRow, Fence{});
  out.after = std::max(out.after, after);
  if (!out.reply.entry.companions.empty()) {
    if (auto refused = add_companions(kv_, key.partition, out)) return std::move(*refused);
  }
  return out;
}

Acceptor::Outcome Acceptor::learn_rows(const RegisterKey& from, const std::string& end,
                                       uint64_t limit, const Ballot& ballot) {
  Outcome out;
  auto state = partition(from.partition, out.after);
  if (!state) return refusal(state.error());
  if (ballot != state->promised) return nack(state->promised, out.after);
  out.reply.floor = state->floor;
  const std::string base = register_store_prefix(from.table, from.partition);
  size_t bytes = 0, exist = 0;
  auto it = kv_.scan(base + from.key, base + end);
  for (; it->valid(); it->next()) {
    auto entry = decode_entry(it->value());
    if (!entry) return refusal(entry.error());
    out.after = std::max(out.after, it->version());
    bytes += it->value().size();
    exist += entry->tombstone ? 0 : 1;
    std::string key(it->key().substr(base.size()));
    out.reply.last = key;
    out.reply.companions.push_back({{from.table, std::move(key)}, std::move(*entry)});
    out.reply.cut = exist == limit || bytes > kLearnRowsBytesMax ||
                    out.reply.companions.size() == kLearnRowsMax;
    if (out.reply.cut) break;
  }
  if (Status status = it->status(); !status) return refusal(status.error());
  return out;
}

Acceptor::Outcome Acceptor::learn_positions(const StreamName& stream, const Rank& after,
                                            uint64_t limit, const Ballot& ballot) {
  Outcome out;
  auto state = partition(stream.partition, out.after);
  if (!state) return refusal(state.error());
  // Only under exactly this promise: else a lower rank could still be accepted here.
  if (ballot != state->promised && !SEEDED_BUG("feed-unpromised"))
    return nack(state->promised, out.after);
  auto page =
      positions_.read(stream, after, Rank{ballot, 0}, std::clamp<size_t>(limit, 1, kLearnRowsMax));
  if (!page) return refusal(page.error());
  out.after = std::max(out.after, page->after);
  out.reply.cut = page->cut;
  if (page->cut) out.reply.last = sortable(page->all.back().position);
  for (Positions::At& at : page->all)
    if (at.row)
      out.reply.companions.push_back(
          {{TableId::kChanges, sortable(at.position) + at.key}, std::move(*at.row)});
  return out;
}

void Acceptor::replaced(const RegisterKey& key, std::string_view store_key, const EntryView* old,
                        const Entry& fresh, WriteBatch& batch) {
  // The ranks of a key only rise.
  CHECK(!old || old->rank < fresh.rank || SEEDED_BUG("sync-merge-lower-rank"));
  if (!SEEDED_BUG("register-dead-run-kept")) dead_runs_.written(store_key);
  if (fresh.tombstone) changes_.add_tombstone(key.partition);
  if (is_of_streams(key.table)) return positions_.replaced(key, old, fresh, batch);
  const RegisterTable* table = tables_.find(key.table);
  if (!table) return;
  if (old && !old->tombstone) {
    std::optional<std::string> row;
    if (!fresh.tombstone) row = fresh.row;
    table->on_replace(key, {old->row, old->committed}, row, batch);
  }
  usage_.replaced(*table, key, store_key, old, fresh, batch);
}

Acceptor::Outcome Acceptor::accept(const RegisterKey& key, const Entry& entry,
                                   const Companions& companions,
                                   const std::vector<Attachment>& attachments, const Fence& fence,
                                   uint32_t epoch) {
  CHECK(belong(entry, companions));  // nobody sends a head without its companions
  bool raises_fence = false;
  if (auto refused = fenced(key.partition, fence, &raises_fence))
    if (!SEEDED_BUG("register-accept-unfenced")) return std::move(*refused);
  Outcome out;
  auto state = partition(key.partition, out.after);
  if (!state) return refusal(state.error());
  std::string store_key = register_store_key(key);
  auto stored = kv_.get(store_key);
  if (!stored) return refusal(stored.error());
  Result<EntryView> old = EntryView{};
  if (*stored) {
    old = view_entry((*stored)->bytes);
    if (!old) return refusal(old.error());
    out.after = std::max(out.after, (*stored)->version);
  }
  const Ballot& ballot = entry.rank.ballot;
  const Rank at = *stored ? old->rank : state->floor;
  const bool never = history_.never_took(key.partition, store_key, at, entry.rank);
  const bool blind = SEEDED_BUG("register-accept-below-promise");
  if (ballot < state->promised && !blind) return nack(state->promised, out.after, never);
  if (ballot.epoch != epoch && !SEEDED_BUG("register-epoch-ignored"))
    return nack(Ballot{epoch, state->promised.counter, 0, 0}, out.after, never);

  if (!*stored) {
    if (entry.rank <= state->floor) {
      out.reply.answer = Answer::kFloor;
      out.reply.floor = state->floor;
      return out;
    }
  } else {
    if (entry.rank <= old->rank) {
      // The same row again, or superseded by a later row of the same holder: an ack either way.
      if (ballot == old->rank.ballot) return out;
      return nack(old->rank.ballot, out.after, never);
    }
  }
  replaced(key, store_key, *stored ? &*old : nullptr, entry, out.batch);
  if (!entry.tombstone) {
    if (auto reclaimed = without_data(key.table, entry.row)) return std::move(*reclaimed);
  }
  if (!companions.empty()) {
    auto refused = take_companions(key.partition, state->floor, companions, out);
    if (refused) return std::move(*refused);
  }
  history_.took(key.partition, state->promised, store_key, at, entry.rank);
  if (ballot > state->promised) {
    state->promised = ballot;
    out.batch.put(partition_store_key(key.partition), encode_partition_state(*state));
  }
  // A change of the bucket may have stopped before its fences were raised. No write under the old
  // settings may follow one under the new.
  if (raises_fence) put_fence(key.partition, fence, out.batch);
  for (const Attachment& row : attachments)
    out.batch.put(attachment_store_key(key.partition, row.owner, row.suffix),
                  std::string(row.value.view()));
  out.batch.put(std::move(store_key), encode_entry(entry));
  if (entry.hidden) out.batch.use_allowance();  // a delete marker
  // A cursor that moves frees space, too.
  if (entry.tombstone || key.table == TableId::kEventStreams) out.batch.use_reserve();
  changes_.add(key.partition);
  return out;
}

std::optional<Acceptor::Outcome> Acceptor::take_companions(PartitionId id, const Rank& floor,
                                                           const Companions& companions,
                                                           Outcome& out) {
  for (const Companion& one : companions) {
    const RegisterKey key{one.name.table, id, one.name.key};
    std::string store_key = register_store_key(key);
    auto stored = kv_.get(store_key);
    if (!stored) return refusal(stored.error());
    if (!*stored && one.entry.rank <= floor) {
      if (SEEDED_BUG("register-floor-splits-write")) continue;
      Outcome refused;
      refused.after = out.after;
      refused.reply.answer = Answer::kFloor;
      refused.reply.floor = floor;
      return refused;
    }
    Result<EntryView> old = EntryView{};
    if (*stored) {
      old = view_entry((*stored)->bytes);
      if (!old) return refusal(old.error());
      // This one or a later one came by itself, so it is committed, and a head that is no older.
      if (one.entry.rank <= old->rank) return nack(old->rank.ballot, (*stored)->version);
    }
    replaced(key, store_key, *stored ? &*old : nullptr, one.entry, out.batch);
    if (!one.entry.tombstone) {
      if (auto reclaimed = without_data(key.table, one.entry.row)) return reclaimed;
    }
    out.batch.put(std::move(store_key), encode_entry(one.entry));
    if (one.entry.tombstone) out.batch.use_reserve();
  }
  return std::nullopt;
}

// The refusal of a row whose blocks this replica has reclaimed: nobody knew of it when they were.
std::optional<Acceptor::Outcome> Acceptor::without_data(TableId id, std::string_view row) {
  const RegisterTable* table = tables_.find(id);
  if (!table) return std::nullopt;
  for (const VersionId& version : table->brings(row)) {
    auto refused = kv_.get(refused_store_key(version));
    if (!refused) return refusal(refused.error());
    if (*refused)
      return refusal(
          Error{ErrorCode::kUnavailable,
                "the uploaded data expired before the write was committed; retry the upload",
                {}});
  }
  return std::nullopt;
}

Acceptor::Outcome Acceptor::read(const RegisterKey& key, Want want, const Fence& fence) {
  if (auto refused = fenced(key.partition, fence)) return std::move(*refused);
  Outcome out;
  auto stored = kv_.get(register_store_key(key));
  if (!stored) return refusal(stored.error());
  if (!*stored) {
    auto state = partition(key.partition, out.after);
    if (!state) return refusal(state.error());
    out.reply.floor = state->floor;
    return out;
  }
  out.after = (*stored)->version;
  out.reply.present = true;
  if (want == Want::kRank) {
    auto view = view_entry((*stored)->bytes);
    if (!view) return refusal(view.error());
    out.reply.entry.rank = view->rank;
    out.reply.entry.tombstone = view->tombstone;
    out.reply.entry.committed = view->committed;
    return out;
  }
  auto entry = decode_entry((*stored)->bytes);
  if (!entry) return refusal(entry.error());
  out.reply.has_entry = true;
  out.reply.entry = std::move(*entry);
  const RegisterTable* table = tables_.find(key.table);
  if (want == Want::kRowInline && table && !out.reply.entry.tombstone) {
    if (auto name = table->inline_attachment(out.reply.entry.row)) {
      auto body = kv_.get(attachment_store_key(key.partition, name->first, name->second));
      if (!body) return refusal(body.error());
      if (*body) out.reply.text = std::move((*body)->bytes);
      if (*body) out.after = std::max(out.after, (*body)->version);
      if (!*body) out.moved_bodies.push_back(name->first);
    }
  }
  if (want != Want::kAll) return out;
  if (auto refused = add_companions(kv_, key.partition, out)) return std::move(*refused);
  std::vector<AttachmentName> names = out.reply.entry.names;
  for (const Companion& one : out.reply.companions)
    names.insert(names.end(), one.entry.names.begin(), one.entry.names.end());
  for (const AttachmentName& name : names) {
    auto value = kv_.get(attachment_store_key(key.partition, name.owner, name.suffix));
    if (!value) return refusal(value.error());
    if (!*value && name.suffix == kInlineSuffix) out.moved_bodies.push_back(name.owner);
    if (!*value) continue;  // reclaimed, or written before the row and on other replicas
    out.after = std::max(out.after, (*value)->version);
    out.reply.attachments.push_back(
        {name.owner, name.suffix, Blob::own(std::move((*value)->bytes))});
  }
  return out;
}

Acceptor::Outcome Acceptor::put_attachments(PartitionId id, const std::vector<Attachment>& rows,
                                            const Fence& fence) {
  if (auto refused = fenced(id, fence)) return std::move(*refused);
  Outcome out;
  for (const Attachment& row : rows)
    out.batch.put(attachment_store_key(id, row.owner, row.suffix), std::string(row.value.view()));
  return out;
}

Acceptor::Outcome Acceptor::read_attachment(PartitionId id, const VersionId& owner,
                                            std::string_view suffix) {
  Outcome out;
  auto value = kv_.get(attachment_store_key(id, owner, suffix));
  if (!value) return refusal(value.error());
  if (!*value && suffix == kInlineSuffix) out.moved_bodies.push_back(owner);
  if (!*value) return out;
  out.after = (*value)->version;
  out.reply.text = std::move((*value)->bytes);
  return out;
}

Acceptor::Outcome Acceptor::fence(PartitionId id, const Fence& fence) {
  if (auto refused = fenced(id, fence)) {
    // A higher fence stands already: nothing to raise.
    if (refused->reply.answer == Answer::kStale) refused->reply.answer = Answer::kYes;
    return std::move(*refused);
  }
  Outcome out;
  put_fence(id, fence, out.batch);
  out.batch.use_reserve();  // completes a change of the bucket, which a full disk allows
  changes_.add(id);
  return out;
}

WriteBatch Acceptor::committed(const std::vector<CommitNotice>& notices) {
  WriteBatch batch;
  for (const CommitNotice& notice : notices) {
    std::string store_key = register_store_key(notice.key);
    auto stored = kv_.get(store_key);
    if (!stored) continue;
    if (!*stored) {
      missed_.add(notice);
      continue;
    }
    auto view = view_entry((*stored)->bytes);
    if (view && view->rank < notice.rank) missed_.add(notice);
    if (!view || view->committed || view->rank != notice.rank) continue;
    mark_committed((*stored)->bytes);
    batch.put(std::move(store_key), std::move((*stored)->bytes));
    changes_.add(notice.key.partition);
  }
  return batch;
}

Result<bool> Acceptor::lacks(const CommitNotice& row) {
  TRY(bool passed, positions_.passed(row.key, row.rank));
  if (passed) return false;
  TRY(std::optional<KvValue> stored, kv_.get(register_store_key(row.key)));
  if (stored) {
    TRY(EntryView view, view_entry(stored->bytes));
    return view.rank < row.rank;
  }
  KvVersion after = 0;
  TRY(PartitionState state, partition(row.key.partition, after));
  return state.floor < row.rank;
}

Result<Merged> Acceptor::merge(const RegisterKey& key, const Entry& entry,
                               const std::vector<Attachment>& attachments, WriteBatch& batch) {
  CHECK(entry.committed);
  const RegisterTable* joining = tables_.find(key.table);
  if (joining && joining->joins()) return join(*joining, key, entry, attachments, batch);
  TRY(bool passed, positions_.passed(key, entry.rank));
  if (passed) return Merged::kKnown;
  std::string store_key = register_store_key(key);
  TRY(std::optional<KvValue> stored, kv_.get(store_key));
  Merged merged = Merged::kTaken;
  KvVersion after = 0;
  TRY(PartitionState state, partition(key.partition, after));
  Rank at = state.floor;
  EntryView old;
  if (!stored) {
    // A tombstone at or below the floor was collected here.
    if (entry.rank <= state.floor && !SEEDED_BUG("sync-floor-ignored"))
      return entry.tombstone ? Merged::kKnown : Merged::kFloor;
  } else {
    TRY(old, view_entry(stored->bytes));
    at = old.rank;
    if (entry.rank < old.rank && !SEEDED_BUG("sync-merge-lower-rank")) return Merged::kKnown;
    if (entry.rank == old.rank) merged = Merged::kKnown;
    if (entry.rank == old.rank && old.committed && attachments.empty()) return merged;
  }
  if (merged == Merged::kTaken) {
    replaced(key, store_key, stored ? &old : nullptr, entry, batch);
    history_.took(key.partition, state.promised, store_key, at, entry.rank);
  }
  for (const Attachment& row : attachments)
    batch.put(attachment_store_key(key.partition, row.owner, row.suffix),
              std::string(row.value.view()));
  batch.put(std::move(store_key), encode_entry(entry));
  // The row is chosen: whoever refused its data here was wrong, and others have it.
  const RegisterTable* bringer = entry.tombstone ? nullptr : tables_.find(key.table);
  if (bringer) {
    for (const VersionId& version : bringer->brings(entry.row)) {
      TRY(std::optional<KvValue> refused, kv_.get(refused_store_key(version)));
      if (refused) batch.erase(refused_store_key(version));
    }
  }
  changes_.add(key.partition);
  return merged;
}

Result<Merged> Acceptor::join(const RegisterTable& table, const RegisterKey& key,
                              const Entry& entry, const std::vector<Attachment>& attachments,
                              WriteBatch& batch) {
  std::string store_key = register_store_key(key);
  TRY(std::optional<KvValue> stored, kv_.get(store_key));
  Entry fresh;
  fresh.committed = true;
  fresh.row = entry.row;
  bool taken = true;
  EntryView old;
  if (stored) {
    TRY(old, view_entry(stored->bytes));
    TRY(RegisterTable::Joined joined, table.join(old.row, entry.row));
    taken = joined.rank != old.rank;
    fresh.row = std::move(joined.row), fresh.rank = joined.rank;
  } else {
    TRY(RegisterTable::Joined joined, table.join(entry.row, entry.row));
    fresh.rank = joined.rank;
  }
  for (const Attachment& row : attachments)
    batch.put(attachment_store_key(key.partition, row.owner, row.suffix),
              std::string(row.value.view()));
  if (taken) {
    replaced(key, store_key, stored ? &old : nullptr, fresh, batch);
    batch.put(std::move(store_key), encode_entry(fresh));
    for (const VersionId& version : table.brings(fresh.row)) {
      TRY(std::optional<KvValue> refused, kv_.get(refused_store_key(version)));
      if (refused) batch.erase(refused_store_key(version));
    }
  }
  changes_.add(key.partition);
  return taken ? Merged::kTaken : Merged::kKnown;
}

Status Acceptor::merge_fence(PartitionId id, const BucketId& bucket, uint64_t generation,
                             WriteBatch& batch) {
  Outcome raised = fence(id, Fence{bucket, generation});
  if (raised.reply.answer == Answer::kError)
    return fail(raised.reply.code, std::move(raised.reply.message));
  for (WriteBatch::Op& op : raised.batch.ops()) batch.put(std::move(op.key), std::move(*op.value));
  changes_.add(id);
  return {};
}

Result<size_t> Acceptor::collect(PartitionId id, const std::vector<CommitNotice>& tombstones,
                                 WriteBatch& batch) {
  KvVersion after = 0;
  TRY(PartitionState state, partition(id, after));
  size_t dropped = 0;
  for (const CommitNotice& one : tombstones) {
    std::string store_key = register_store_key(one.key);
    TRY(std::optional<KvValue> stored, kv_.get(store_key));
    if (!stored) continue;
    TRY(EntryView view, view_entry(stored->bytes));
    if (!view.tombstone || !view.committed || view.rank != one.rank) continue;
    state.floor = std::max(state.floor, one.rank);
    dead_runs_.written(store_key);
    batch.erase(std::move(store_key));
    ++dropped;
  }
  if (dropped == 0) return dropped;
  batch.put(partition_store_key(id), encode_partition_state(state));
  batch.use_reserve();
  changes_.add(id);
  return dropped;
}

}  // namespace covey
