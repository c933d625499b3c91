#include "features/events/core/backlog.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "features/events/core/tables.h"
#include "store/objects/buckets/step.h"
#include "store/objects/tables/change_rows.h"
#include "store/objects/tables/keys.h"
#include "store/register/walk.h"

namespace covey {
namespace {

constexpr Duration kBacklogEvery = std::chrono::seconds(2);
constexpr size_t kTrimPage = 128;
constexpr size_t kStreamsFoundAtOnce = 1024;
constexpr uint64_t kReplacedTolerated = 256;  // and a quarter of the event stream's positions
constexpr size_t kRowsSettledMax = 64;        // in one pass
constexpr size_t kDropPagesMax = 64;          // of one event stream in one pass
// A cursor is saved some seconds after its events were taken. Such changes are not behind.
constexpr Duration kNeverDroppedFor = std::chrono::seconds(15);

void take_off(Backlog::Stream& stream, size_t bytes) {
  stream.positions -= std::min<uint64_t>(stream.positions, 1);
  stream.bytes -= std::min<uint64_t>(stream.bytes, bytes);
}

// The head, and the past version that the change may be about.
std::vector<RegisterKey> rows_of_change(const StreamName& name, const Positions::At& at) {
  const std::optional<Thing> thing = thing_of(at.key);
  if (!thing) return {};
  return {{TableId::kHeads, name.partition, thing->head},
          {TableId::kVersions, name.partition, version_key(thing->head, thing->order)}};
}

bool is_young(const Positions::At& at, WallTime now) {
  rows::ChangeRow change;
  return at.row && at.row->rank == at.position && change.ParseFromString(at.row->row) &&
         std::abs(now.ms - change.time_ms()) < ms_of(kNeverDroppedFor);
}

}  // namespace

Job Backlog::job() {
  Job job;
  job.name = "event-backlog";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(kBacklogEvery);
  job.progress = [this] {
    JobProgress progress;
    if (const uint64_t kept = bytes(); kept > 0)
      progress.doing = fmt::format("event backlog: {}", human_size(kept));
    return progress;
  };
  return job;
}

void Backlog::for_each_in(
    const std::function<bool(PartitionId)>& wanted,
    const std::function<void(const StreamName&, const Stream&)>& visit) const {
  for (auto at = streams_.begin(); at != streams_.end();) {
    const PartitionId partition = at->first.partition;
    const auto end = streams_.lower_bound({partition + 1, {}});
    if (!wanted(partition)) at = end;
    for (; at != end; ++at) visit(at->first, at->second);
  }
}

uint64_t Backlog::bytes() const {
  uint64_t sum = 0;
  for (const auto& [name, stream] : streams_) sum += stream.bytes;
  return sum;
}

Task<Status> Backlog::pass(Scope& scope) {
  if (!found_) {
    CO_TRY_STATUS(co_await find_streams());
    found_ = true;
  }
  take_news();
  CO_TRY_STATUS(co_await trim_all(scope));
  // One walk in a pass: it may be long, and the other event streams have to be trimmed meanwhile.
  for (const auto& [name, stream] : streams_) {
    if (stream.counted && stream.replaced <= kReplacedTolerated + stream.positions / 4) continue;
    co_await registers_.acceptor().positions().load(name, Rank(), kTrimPage);
    const bool is_long = registers_.acceptor().positions().count(name, {}, kTrimPage) == kTrimPage;
    CO_TRY_STATUS(co_await count(scope, name));
    if (is_long) break;
  }
  std::erase_if(streams_, [](const auto& one) {
    const Stream& stream = one.second;
    return !stream.subscribed && !stream.left_behind && !stream.changed && !stream.awaits_mark &&
           stream.positions == 0;
  });
  Status kept = co_await keep_limit();
  co_await settle_rows(scope);
  co_return kept;
}

// The keys of both tables begin with partition and bucket id.
Task<Status> Backlog::find_streams() {
  for (TableId table : {TableId::kEventStreams, TableId::kPositions}) {
    std::string begin = table_begin(table);
    for (bool more = true; more;) {
      // A run that meets a cold row keeps what it has found.
      auto find_some = [&] {
        auto it = kv_.scan(begin, table_end(table));
        for (size_t n = 0; it->valid() && n < kStreamsFoundAtOnce; ++n, it->seek(begin)) {
          const std::string_view key = it->key().substr(0, kStorePrefixBytes + BucketId::kSize);
          streams_[stream_of(Reader(key.substr(1)).u16_be(), key.substr(kStorePrefixBytes))];
          begin = prefix_end(std::string(key));
        }
        more = it->valid();
        return it->status();
      };
      CO_TRY_STATUS(co_await kv_.read(find_some));
      co_await runtime_.loop.yield();
    }
  }
  co_return Status();
}

void Backlog::take_news() {
  for (const auto& [name, news] : registers_.acceptor().positions().take_news()) {
    Stream& stream = streams_[name];
    stream.positions += news.positions, stream.bytes += news.bytes,
        stream.replaced += news.replaced;
    stream.changed = true;
  }
  // A partition that this node has left is purged without news.
  for (auto& [name, stream] : streams_)
    if (!registers_.streams().replica(name.partition)) stream.changed = true;
}

// ---- forgetting what was told

// The batch is written before anything else runs, so that no row has changed since it was judged.
Task<Status> Backlog::trim_all(Scope& scope) {
  auto next = streams_.begin();
  while (next != streams_.end() && !scope.stop_requested()) {
    size_t loaded = 0;
    for (auto one = next; one != streams_.end() && loaded < kStreamsFoundAtOnce; ++one) {
      if (!one->second.changed && !one->second.awaits_mark) continue;
      ++loaded;
      co_await kv_.load([&] { look_up_trimmed(one->first); });
    }
    WriteBatch batch;
    std::vector<Stream*> trimmed;
    for (size_t n = 0; next != streams_.end() && n < kStreamsFoundAtOnce; ++next) {
      if (!next->second.changed && !next->second.awaits_mark) continue;
      ++n, trimmed.push_back(&next->second);
      CO_TRY(bool whole, trim(next->first, next->second, batch));
      if (!whole) break;
    }
    Status written;
    if (!batch.empty()) written = co_await kv_.write(std::move(batch));
    if (written.is(ErrorCode::kTooLarge)) batch_bytes_ /= 2;
    if (!written) {
      for (Stream* stream : trimmed) stream->changed = true, stream->counted = false;
      co_return written;
    }
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

// The look-ups of trim(), for Kv::load. Only its first page: the rest was written lately.
void Backlog::look_up_trimmed(const StreamName& name) const {
  const Positions& positions = registers_.acceptor().positions();
  const Rank floor = committed_floor(kv_, name).value_or(Rank());
  Stream unused;
  (void)look_at(name, unused), (void)positions.count(name, floor, 1);
  const Result<Positions::Page> page = positions.read(name, {}, floor, kTrimPage);
  for (size_t i = 0; page && i < page->all.size(); ++i) {
    const Positions::At& at = page->all[i];
    if (!at.row || at.row->committed) continue;
    for (const RegisterKey& key : rows_of_change(name, at)) (void)kv_.get(register_store_key(key));
  }
}

Result<bool> Backlog::trim(const StreamName& name, Stream& stream, WriteBatch& batch) {
  const Positions& positions = registers_.acceptor().positions();
  TRY(Rank floor, committed_floor(kv_, name));
  stream.changed = stream.awaits_mark = false;
  TRY_STATUS(look_at(name, stream));
  size_t bytes = batch.bytes();
  Rank after;
  for (bool more = true; more;) {
    TRY(Positions::Page page, positions.read(name, after, floor, kTrimPage));
    for (const Positions::At& at : page.all) {
      if (bytes > batch_bytes_) {
        stream.changed = true;
        return false;
      }
      after = at.position;
      const bool own_row = at.row && at.row->rank == at.position;
      TRY(bool needed, own_row ? row_in_doubt(name, at) : Result<bool>(false));
      stream.awaits_mark = stream.awaits_mark || needed;
      if (needed) continue;
      batch.erase(position_store_key(name, at.position));
      if (own_row) batch.erase(register_store_key({TableId::kChanges, name.partition, at.key}));
      bytes += 2 * kSortableRankBytes + at.key.size();
      take_off(stream, at.bytes);
    }
    more = page.cut;
  }
  if (positions.count(name, floor, 1) == 0) stream.positions = stream.bytes = stream.replaced = 0;
  return true;
}

// Such a row may yet be settled, and must not stand without its change row then.
Result<bool> Backlog::row_in_doubt(const StreamName& name, const Positions::At& at) {
  if (at.row->committed || SEEDED_BUG("feed-doubt")) return false;
  for (const RegisterKey& key : rows_of_change(name, at)) {
    TRY(std::optional<KvValue> stored, kv_.get(register_store_key(key)));
    if (!stored) continue;
    TRY(EntryView view, view_entry(stored->bytes));
    if (view.committed || view.rank != at.position) continue;
    if (rows_in_doubt_.size() < kRowsSettledMax) rows_in_doubt_.push_back(key);
    return true;
  }
  return false;
}

// A power cut may take the mark from every replica, and equal rows are never compared further.
Task<void> Backlog::settle_rows(Scope& scope) {
  std::vector<RegisterKey> keys = std::exchange(rows_in_doubt_, {});
  const TimePoint deadline = runtime_.clock.after(kStepTimeout);
  for (RegisterKey& key : keys) {
    if (scope.stop_requested() || runtime_.clock.now() >= deadline) break;
    (void)co_await registers_.settle_key(std::move(key), Rank{}, deadline);  // else the next pass
  }
}

Status Backlog::look_at(const StreamName& name, Stream& stream) const {
  TRY(std::optional<KvValue> stored, kv_.get(register_store_key(name.key())));
  StreamFacts facts;
  if (stored) {
    TRY(EntryView view, view_entry(stored->bytes));
    facts = stream_facts(view.row);
    if (!view.committed) stream.awaits_mark = true;
  }
  stream.subscribed = facts.subscribed;
  stream.left_behind = false;
  if (stream.subscribed) return {};
  stream.left_behind = registers_.acceptor().positions().count(name, facts.floor, 1) > 0;
  const std::string begin =
      register_store_prefix(TableId::kWaiting, name.partition).append(name.bucket.view());
  auto it = kv_.scan(begin, prefix_end(begin));
  for (; it->valid() && !stream.left_behind; it->next()) {
    TRY(EntryView view, view_entry(it->value()));
    stream.left_behind = !view.tombstone;
  }
  return it->status();
}

// ---- one position for each thing

// A position may go once this replica knows that a later change of its thing is chosen.
Task<Status> Backlog::count(Scope& scope, StreamName name) {
  Positions& positions = registers_.acceptor().positions();
  Stream found;
  Rank after;
  WriteBatch batch;
  for (bool more = true; more;) {
    if (scope.stop_requested()) co_return Status();
    CO_TRY(Positions::Page page, co_await positions.read_loaded(name, after, kLastRank, kTrimPage));
    for (const Positions::At& at : page.all) {
      after = at.position;
      if (!at.row || (at.row->committed && at.position < at.row->rank)) {
        batch.erase(position_store_key(name, at.position));
      } else {
        ++found.positions, found.bytes += at.bytes;
      }
    }
    more = page.cut;
    if (!more) {
      take_news();  // the walk has met these positions
      Stream& stream = streams_.at(name);
      stream.positions = found.positions, stream.bytes = found.bytes;
      stream.replaced = 0, stream.counted = true;
    }
    // A position is never written twice, and one that a crash brings back is dropped again.
    if (!batch.empty()) {
      CO_TRY_STATUS(kv_.write_unlogged(std::exchange(batch, WriteBatch())));
    }
    if (more) co_await runtime_.loop.yield();
  }
  co_return Status();
}

// ---- the limit

Task<Status> Backlog::keep_limit() {
  uint64_t used = bytes();
  if (used <= limit_bytes_) co_return Status();
  std::vector<std::pair<uint64_t, StreamName>> largest;
  for (const auto& [name, stream] : streams_)
    if (stream.subscribed) largest.emplace_back(stream.bytes, name);
  std::sort(largest.rbegin(), largest.rend());
  const uint64_t wanted = limit_bytes_ / 10 * 9;
  for (const auto& [kept, name] : largest) {
    // A pass frees only a part of a large event stream. The small event streams of others must not
    // pay the rest.
    if (used <= wanted || kept < largest.front().first / 2) break;
    if (const Stream& stream = streams_.at(name); !stream.counted || stream.changed) continue;
    CO_TRY(uint64_t freed, co_await drop_oldest(name, std::min(used - wanted, kept / 2)));
    used -= std::min(used, freed);
  }
  co_return Status();
}

Task<Result<uint64_t>> Backlog::drop_oldest(StreamName name, uint64_t bytes) {
  CO_TRY(Registers::LocalState local,
         co_await kv_.read([&] { return registers_.local(name.key()); }));
  CO_TRY(rows::EventStreamRow stream, parse_stream(local.row.value_or("")));
  const WallTime now = runtime_.clock.wall_now();
  rows::EventStreamRow named;
  named.set_floor(stream.floor());  // the other replicas may have the same idea
  for (const rows::Subscriber& one : stream.subscribers())
    named.add_subscribers()->set_name(one.name());
  Rank last = from_sortable(stream.floor());
  uint64_t freed = 0;
  bool more = local.committed;
  for (size_t pages = 0; more && pages < kDropPagesMax; ++pages) {
    CO_TRY(Positions::Page page, co_await registers_.acceptor().positions().read_loaded(
                                     name, last, kLastRank, kTrimPage));
    more = page.cut;
    for (const Positions::At& at : page.all) {
      if (freed >= bytes || is_young(at, now)) {
        more = false;
        break;
      }
      last = at.position, freed += at.bytes;
      if (!at.row || at.row->rank != at.position) continue;
      for (int i = 0; i < stream.subscribers_size(); ++i) {
        rows::Subscriber& one = *named.mutable_subscribers(i);
        if (from_sortable(stream.subscribers(i).cursor()) < last)
          one.set_dropped(one.dropped() + 1);
      }
    }
    co_await runtime_.loop.yield();
  }
  if (freed == 0) co_return freed;
  for (rows::Subscriber& one : *named.mutable_subscribers())
    one.set_cursor(sortable(last)), one.set_dropped_ms(now.ms);
  Mutation mutation = stream_mutation(runtime_.rng, rows::StreamMutation::ADVANCE, named);
  auto done = co_await registers_.mutate(name.key(), std::move(mutation),
                                         runtime_.clock.after(kStepTimeout));
  if (done.is(ErrorCode::kPreconditionFailed)) co_return freed;
  if (!done) co_return std::unexpected<Error>(std::move(done).error());
  for (const rows::Subscriber& one : named.subscribers())
    if (one.dropped() > 0 && is_link(one.name()))
      log_warn("link {} will rescan all versions in bucket {} because event_backlog ({}) is full",
               one.name().substr(1), stream.bucket(), human_size(limit_bytes_));
    else if (one.dropped() > 0 && one.name() != kWatchers)
      log_error(
          "event target {} will never be notified of {} in bucket {} because event_backlog ({}) is "
          "full; see `covey event target list`",
          one.name(), human_count(one.dropped(), "change"), stream.bucket(),
          human_size(limit_bytes_));
  co_return freed;
}

}  // namespace covey
