#include "store/table/control_store.h"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <memory>

#include "base/core/advice.h"
#include "base/core/codec.h"
#include "base/core/limits.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "base/core/text.h"
#include "proto/protocol.h"
#include "store/meta/keyspace.h"
#include "store/meta/node_rows.h"
#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kSyncEvery = std::chrono::seconds(10);
constexpr Duration kDistantSyncEvery = std::chrono::seconds(60);  // while nothing changes
constexpr Duration kSyncTimeout = std::chrono::seconds(4);
constexpr Duration kDigestTimeout = std::chrono::seconds(3);
// How long the remaining nodes may take once a majority has answered. The first PUT under a new
// encryption key needs one comparison and two pushes within kStepTimeout.
constexpr Duration kPushGrace = std::chrono::seconds(1);
constexpr Duration kConfirmGrace = std::chrono::milliseconds(250);
constexpr Duration kStalePause = std::chrono::milliseconds(100);
constexpr Duration kConfirmPause = std::chrono::milliseconds(20);  // between comparisons
constexpr size_t kPageBytesMax = 512 * kKiB;
constexpr int kPagesMax = 1000;
constexpr Duration kRaiseTimeout = std::chrono::seconds(30);

// Its one row is stamped with the proposed floor, so that merging keeps the highest.
constexpr const char* kFenceTable = "floor-fence";

// The tables of accounts, and those that record where an account came from. Others keep their
// tombstones, so that no floor can ever cost an encryption key.
bool is_erasable(std::string_view table) {
  return has_word("keys keys-disabled iam policies user-quotas applied from-import from-home",
                  table);
}

std::string kv_key(const std::string& table, const std::string& key) {
  std::string name = table_begin(TableId::kControl);
  name.append(table).push_back('\0');
  name.append(key);
  return name;
}

// A row's counter is the clock's with room below for rewrites: a row that is rewritten stands above
// itself and below whatever was written by anybody who had seen it.
constexpr uint32_t kRewriteBits = 8;
constexpr uint32_t kRewritesMax = (1u << kRewriteBits) - 1;

HlcStamp rank_of(const rows::ControlRow& row) {
  return {row.wall_ms(), row.counter(), NodeId::from_bytes(row.node()).value_or(NodeId{})};
}

// What the clock said when it was written.
HlcStamp stamp_of(const rows::ControlRow& row) {
  HlcStamp stamp = rank_of(row);
  stamp.counter >>= kRewriteBits;
  return stamp;
}

int64_t origin_of(const rows::ControlRow& row) {
  return row.origin_ms() != 0 ? row.origin_ms() : row.wall_ms();
}

bool outranks(const rows::ControlRow& a, const rows::ControlRow& b) {
  return std::pair(origin_of(a), rank_of(a)) > std::pair(origin_of(b), rank_of(b));
}

bool is_below(const rows::ControlRow& row, int64_t floor_ms) {
  return origin_of(row) <= floor_ms && is_erasable(row.table());
}

void set_rank(rows::ControlRow& row, const HlcStamp& rank) {
  row.set_wall_ms(rank.wall_ms);
  row.set_counter(rank.counter);
  row.set_node(std::string(rank.node.view()));
}

std::unexpected<Error> tables_are_full() {
  return fail(ErrorCode::kTooLarge,
              "the cluster has reached its limit of users, keys and policies; delete unused ones");
}

std::unexpected<Error> peer_tables_are_too_large() {
  return fail(ErrorCode::kTooLarge, "the other node's control tables are too large");
}

// Where a PULL goes on: the last row it has seen.
std::string place_of(const std::string& table, const std::string& key) {
  std::string place;
  Writer writer(place);
  writer.bytes(table);
  writer.raw(key);
  return place;
}

// Returns the size of the row.
size_t add_to_page(rows::ControlMessage& page, const rows::ControlRow& row) {
  (*page.add_rows() = row).clear_pending_revocation();
  return row.ByteSizeLong();
}

uint64_t hash_of(const rows::ControlRow& row, uint64_t seed) {
  std::string text = place_of(row.table(), row.key());
  Writer writer(text);
  writer.u64(static_cast<uint64_t>(row.wall_ms()));
  writer.u32(row.counter());
  writer.raw(row.node());
  return XXH3_64bits_withSeed(text.data(), text.size(), seed);
}

// Waits until all have answered, or until `grace` after a majority has succeeded. Returns the nodes
// that have succeeded, including this one.
template <class Reply>
Task<std::vector<NodeId>> await_majority(Clock& clock, const Scope& scope, Gather<Reply> replies,
                                         ReplicaSets sets, NodeId self, Duration grace) {
  for (TimePoint until = kNoDeadline;;) {
    std::vector<NodeId> good = replies.who([](const Reply& reply) { return reply.has_value(); });
    good.push_back(self);
    // A scope that is stopping may already have been joined, so no call is left in it.
    const bool is_enough = sets.quorum(good) && !scope.stop_requested();
    until = is_enough ? std::min(until, clock.after(grace)) : kNoDeadline;
    if (replies.complete() || clock.now() >= until) co_return good;
    (void)co_await replies.more(clock, std::min(until, clock.after(kSyncTimeout)));
  }
}

}  // namespace

ControlStore::ControlStore(Runtime runtime, Scope& scope, Kv& kv, Peers& peers,
                           const Topology& topology)
    : runtime_(runtime),
      scope_(scope),
      kv_(kv),
      peers_(peers),
      topology_(topology),
      hlc_(peers.self()) {
  peers.serve(PeerService::kControl, *this);
}

Status ControlStore::load() {
  TRY(const std::optional<KvValue> floor, kv_.get(node_row_key(kControlFloorRow)));
  if (floor) stored_floor_ms_ = static_cast<int64_t>(Reader(floor->bytes).u64());
  std::string begin = table_begin(TableId::kControl);
  std::string end = table_end(TableId::kControl);
  auto rows = kv_.scan(begin, end);
  for (; rows->valid(); rows->next()) {
    rows::ControlRow row;
    std::string_view value = rows->value();
    if (!row.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      return fail(ErrorCode::kCorrupt,
                  std::string("cannot decode a row of the control tables. ") + kRefillAdvice);
    }
    hlc_.witness(stamp_of(row));
    const RowKey key(row.table(), row.key());
    set_row(key, std::move(row));
  }
  adopt_floor(stored_floor_ms_);
  return rows->status();
}

std::optional<std::string> ControlStore::get(std::string_view table, std::string_view key) const {
  auto it = rows_.find(RowKey(table, key));
  if (it == rows_.end() || it->second.removed()) return std::nullopt;
  return it->second.value();
}

std::vector<std::pair<std::string, std::string>> ControlStore::list(std::string_view table) const {
  std::vector<std::pair<std::string, std::string>> found;
  for (auto it = rows_.lower_bound(RowKey(table, ""));
       it != rows_.end() && it->first.first == table; ++it) {
    if (!it->second.removed()) found.emplace_back(it->first.second, it->second.value());
  }
  return found;
}

bool ControlStore::has_tombstone(std::string_view table, std::string_view key) const {
  const auto it = rows_.find(RowKey(table, key));
  return it != rows_.end() && it->second.removed();
}

bool ControlStore::is_foreign(std::string_view table, std::string_view key) const {
  const auto it = rows_.find(RowKey(table, key));
  return it != rows_.end() && rank_of(it->second).node != peers_.self();
}

bool ControlStore::has_level(uint32_t level) const {
  const auto layout = topology_.layout();
  return layout && layout->level >= level;
}

// An update needs its lock, so claims are exempt.
Status ControlStore::check_room(const ControlWrite& write) const {
  if (!write.value || rows_.size() < limits.rows || write.table == ControlLock::kClaimsTable ||
      rows_.contains(RowKey(write.table, write.key)))
    return {};
  return tables_are_full();
}

// Each stamp gets a millisecond of its own, so that its origin is above all that this node has
// seen.
Result<rows::ControlRow> ControlStore::stamped_row(ControlWrite write) {
  if (write.value && write.value->size() > kRowBytesMax)
    return fail(ErrorCode::kTooLarge, "the record exceeds the limit of 64 KiB");
  rows::ControlRow row;
  row.set_table(std::move(write.table));
  row.set_key(std::move(write.key));
  row.set_removed(!write.value);
  row.set_pending_revocation(write.revokes);
  if (write.value) row.set_value(std::move(*write.value));
  set_rank(row, hlc_.tick({std::max(runtime_.clock.wall_now().ms, hlc_.wall_ms() + 1)}));
  return row;
}

Task<Status> ControlStore::put(std::string table, std::string key, std::string value,
                               TimePoint deadline) {
  std::vector<ControlWrite> one;
  one.push_back({std::move(table), std::move(key), std::move(value)});
  CO_TRY_STATUS(check_room(one.front()));
  co_return co_await write_all(std::move(one), deadline);
}

Task<Status> ControlStore::remove(std::string table, std::string key, TimePoint deadline) {
  return write_all({{std::move(table), std::move(key), std::nullopt}}, deadline);
}

Task<Status> ControlStore::write_all(std::vector<ControlWrite> writes, TimePoint deadline) {
  std::vector<rows::ControlRow> rows;
  for (ControlWrite& one : writes) {
    CO_TRY(rows::ControlRow row, stamped_row(std::move(one)));
    rows.push_back(std::move(row));
  }
  co_return co_await write(std::move(rows), deadline);
}

Task<Status> ControlStore::replace(std::string table, std::string key,
                                   std::optional<std::string> expected,
                                   std::optional<std::string> value, TimePoint deadline) {
  return replace_if({std::move(table), std::move(key), std::move(value)}, std::move(expected), {},
                    deadline);
}

Task<Status> ControlStore::replace_if(ControlWrite write, std::optional<std::string> expected,
                                      ControlGuard guard, TimePoint deadline) {
  CO_TRY_STATUS(check_room(write));
  std::vector<std::string> locks, held;
  if (!guard.lock.empty()) locks.push_back(ControlLock::name_of({}, guard.lock));
  locks.push_back(ControlLock::name_of(write.table, write.key));
  Status done;
  for (const std::string& name : locks) {
    done = co_await lock_.acquire(name, deadline);
    if (done) held.push_back(name);
    if (done && guard.check) done = guard.check();
    if (!done) break;
  }
  if (done) done = co_await write_locked(std::move(write), std::move(expected));
  for (const std::string& name : held) lock_.release(name);
  co_return done;
}

// With what the wait has left of the deadline, the outcome of the write might stay unknown.
Task<Status> ControlStore::write_locked(ControlWrite change, std::optional<std::string> expected) {
  const RowKey key(change.table, change.key);
  if (get(key.first, key.second) != expected) co_return concurrent_change();
  CO_TRY(rows::ControlRow row, stamped_row(std::move(change)));
  // If this write reaches only a minority, it must lose against that of the next holder.
  if (!SEEDED_BUG("control-stamp-unpublished")) {
    CO_TRY_STATUS(co_await lock_.publish_claims(runtime_.clock.after(kSyncTimeout)));
  }
  if (get(key.first, key.second) != expected) co_return concurrent_change();
  if (expected && has_level(kAccountsLevel) && !SEEDED_BUG("control-edit-outranks"))
    row.set_origin_ms(origin_of(rows_.at(key)));
  std::vector<rows::ControlRow> one(1, std::move(row));
  co_return co_await write(std::move(one), runtime_.clock.after(kSyncTimeout));
}

Task<Status> ControlStore::rewrite(std::string table, std::string key, std::string value,
                                   TimePoint deadline) {
  auto it = rows_.find(RowKey(table, key));
  if (it == rows_.end() || it->second.removed())
    co_return fail(ErrorCode::kNotFound, "no such row");
  const rows::ControlRow& old = it->second;
  CO_TRY(rows::ControlRow row, stamped_row({std::move(table), std::move(key), std::move(value)}));
  if (has_level(kAccountsLevel) || old.origin_ms() != 0) row.set_origin_ms(origin_of(old));
  if ((old.counter() & kRewritesMax) != kRewritesMax)
    set_rank(row, {old.wall_ms(), old.counter() + 1, peers_.self()});
  std::vector<rows::ControlRow> one(1, std::move(row));
  co_return co_await write(std::move(one), deadline);
}

void ControlStore::on_change(std::string table, std::function<void(std::string_view key)> watcher) {
  watchers_.emplace_back(std::move(table), std::move(watcher));
}

Task<Status> ControlStore::write(std::vector<rows::ControlRow> rows, TimePoint deadline) {
  rows::ControlMessage message;
  for (rows::ControlRow& row : rows) *message.add_rows() = std::move(row);
  CO_TRY_STATUS(check_fence(message));
  CO_TRY_STATUS(co_await merge(message));
  // Deleting a user with very many keys takes more than one message.
  for (auto next = message.rows().begin(); next != message.rows().end();) {
    rows::ControlMessage page;
    for (size_t bytes = 0; next != message.rows().end() && bytes < kPageBytesMax; ++next)
      bytes += add_to_page(page, *next);
    CO_TRY_STATUS(co_await push_until(std::move(page), deadline));
  }
  for (const rows::ControlRow& row : message.rows()) {
    const auto it = rows_.find(RowKey(row.table(), row.key()));
    if (!row.pending_revocation() || it == rows_.end() || rank_of(it->second) != rank_of(row))
      continue;
    it->second.clear_pending_revocation();
    unstored_.insert(it->first);
  }
  co_return Status();
}

Task<Status> ControlStore::push_until(rows::ControlMessage page, TimePoint deadline) {
  for (;;) {
    Status done = co_await push(page, deadline);
    if (!done.is(ErrorCode::kStale)) co_return done;
    if (runtime_.clock.now() >= deadline)
      co_return fail(ErrorCode::kUnavailable, "the layout is changing; try again shortly");
    co_await runtime_.clock.sleep(kStalePause);
  }
}

Task<Status> ControlStore::push(rows::ControlMessage push, TimePoint deadline) {
  const Replicas members = all_members(topology_);
  push.set_kind(rows::ControlMessage::PUSH);
  push.set_epoch(members.epoch);
  PeerMessage message;
  message.head = push.SerializeAsString();
  Gather<Result<PeerMessage>> acks;
  for (const NodeId& member : members.others)
    acks.ask(scope_, member, peers_.call(member, PeerService::kControl, message, deadline));
  // They do not count, but a key that was deleted is to be refused there at once, too.
  const auto layout = topology_.layout();
  const TimePoint soon = std::min(deadline, runtime_.clock.after(kPushGrace));
  for (const GatewayNode& gateway : layout->gateways)
    if (gateway.id != peers_.self() && topology_.alive(gateway.id))
      acks.ask(scope_, gateway.id, peers_.call(gateway.id, PeerService::kControl, message, soon));
  const std::vector<NodeId> have = co_await await_majority(runtime_.clock, scope_, acks,
                                                           members.sets, peers_.self(), kPushGrace);
  std::vector<NodeId> all = members.others;
  for (const GatewayNode& gateway : layout->gateways) all.push_back(gateway.id);
  for (const NodeId& node : all)
    if (!has_node(have, node))
      for (const rows::ControlRow& row : push.rows()) missed_.add(node, row.table());
  const bool stale =
      !acks.who([](const Result<PeerMessage>& ack) { return ack.is(ErrorCode::kStale); }).empty();
  if (stale || topology_.layout()->epoch != members.epoch)
    co_return fail(ErrorCode::kStale, "the layout has changed");
  if (!members.sets.quorum(have)) {
    co_return fail(
        ErrorCode::kUnavailable,
        "too few nodes responded; the change is stored on this node and will reach the others when "
        "they reconnect");
  }
  co_return Status();
}

// Members that have adopted the joint layout refuse what is pushed under the one before; so what
// was acknowledged under it is on one of any majority of them.
Task<Status> ControlStore::catch_up(TimePoint deadline) {
  const Replicas members = all_members(topology_);
  std::vector<NodeId> have;
  for (const NodeId& member : members.sets.current) {
    if (runtime_.clock.now() >= deadline) break;
    if (member == peers_.self()) {
      have.push_back(member);
      continue;
    }
    if (!topology_.alive(member)) continue;
    Status synced = co_await sync_with(member, members.epoch);
    if (synced) have.push_back(member);
  }
  if (is_majority(members.sets.current, have)) co_return Status();
  co_return fail(ErrorCode::kUnavailable, "cannot reach a majority of the nodes");
}

void ControlStore::set_row(const RowKey& key, std::optional<rows::ControlRow> row) {
  const bool counts = is_erasable(key.first);
  digest_.reset();
  if (const auto old = rows_.find(key); old != rows_.end()) {
    hash_sum_ -= hash_of(old->second, 0);
    tombstones_ -= counts && old->second.removed();
    rows_.erase(old);
  }
  if (!row) return;
  hash_sum_ += hash_of(*row, 0);
  tombstones_ += counts && row->removed();
  rows_.emplace(key, std::move(*row));
}

std::vector<ControlStore::RowKey> ControlStore::erased_by_sender(
    const rows::ControlMessage& page) const {
  std::vector<RowKey> erased;
  if (page.floor_ms() == 0 || SEEDED_BUG("control-erased-kept")) return erased;
  auto sent = page.rows().begin();
  for (auto it = row_after(page.begin()); it != rows_.end(); ++it) {
    const auto mine = std::tie(it->first.first, it->first.second);
    while (sent != page.rows().end() && std::tie(sent->table(), sent->key()) < mine) ++sent;
    if (sent == page.rows().end() && page.more()) break;
    const bool is_sent = sent != page.rows().end() && std::tie(sent->table(), sent->key()) == mine;
    if (!is_sent && !it->second.removed() && is_below(it->second, page.floor_ms()))
      erased.push_back(it->first);
  }
  return erased;
}

Task<Status> ControlStore::merge(rows::ControlMessage message) {
  std::vector<RowKey> changed = erased_by_sender(message);
  std::vector<ControlWrite> revocations;
  for (const RowKey& key : changed) {
    if (const rows::ControlRow& row = rows_.at(key);
        row.pending_revocation() && !SEEDED_BUG("control-revocation-erased"))
      revocations.push_back({key.first, key.second, row.value(), true});
    set_row(key, std::nullopt);
  }
  // With its floor this node vouches for all rows of the sender, so none may be left out.
  const bool adopts = message.floor_ms() > floor_ms_;
  bool full = false;
  for (rows::ControlRow& row : *message.mutable_rows()) {
    hlc_.witness(stamp_of(row));
    RowKey key(row.table(), row.key());
    const auto it = rows_.find(key);
    const bool is_old = is_below(row, floor_ms_);
    if (it != rows_.end() ? !outranks(row, it->second)
                          : is_old && !SEEDED_BUG("control-erased-accepted"))
      continue;
    if (it == rows_.end() && rows_.size() >= 2 * limits.rows && !adopts) {
      full = true;
      continue;
    }
    set_row(key, is_old && row.removed() ? std::nullopt : std::optional(std::move(row)));
    changed.push_back(std::move(key));
  }
  // The sender has never seen these. The clock has passed the fence, so they are now above the
  // floor.
  for (ControlWrite& one : revocations) {
    const RowKey key(one.table, one.key);
    set_row(key, *stamped_row(std::move(one)));
  }
  unstored_.insert(changed.begin(), changed.end());
  adopt_floor(message.floor_ms());
  // Who looks now sees the rows; so whoever watches must not learn of them later than the digest.
  for (const RowKey& key : changed) {
    for (size_t i = 0; i < watchers_.size(); ++i) {
      if (watchers_[i].first == key.first) watchers_[i].second(key.second);
    }
  }
  CO_TRY_STATUS(co_await store());
  if (full) co_return tables_are_full();
  co_return Status();
}

// A power cut may keep any prefix of these batches. The floor follows the rows that it vouches for,
// and precedes the loss of the tombstones that it stands for.
Task<Status> ControlStore::store() {
  auto is_stored = [this] {
    return unstored_.empty() && stored_floor_ms_ == floor_ms_ && erased_.empty();
  };
  for (size_t bytes_max = kPageBytesMax; !is_stored();) {
    WriteBatch batch;
    batch.use_reserve();  // few and small, and keys must be taken back on a full disk, too
    const int64_t floor_before = stored_floor_ms_;
    if (unstored_.empty() && stored_floor_ms_ != floor_ms_) {
      std::string floor;
      Writer(floor).u64(static_cast<uint64_t>(stored_floor_ms_ = floor_ms_));
      batch.put(node_row_key(kControlFloorRow), std::move(floor));
    }
    std::set<RowKey> taken, &waiting = unstored_.empty() ? erased_ : unstored_;
    for (size_t bytes = 0; !waiting.empty() && bytes < bytes_max;) {
      const RowKey& key = *taken.insert(waiting.extract(waiting.begin())).position;
      std::string name = kv_key(key.first, key.second);
      const auto row = rows_.find(key);
      bytes += row == rows_.end() ? name.size() : row->second.ByteSizeLong();
      row == rows_.end() ? batch.erase(std::move(name))
                         : batch.put(std::move(name), row->second.SerializeAsString());
    }
    const bool last = is_stored();
    // Kv refuses before it suspends, so no other call finds these rows missing from `waiting`.
    Status written = co_await kv_.write(std::move(batch));
    const bool splits = written.is(ErrorCode::kTooLarge) && taken.size() > 1;
    if (!written) waiting.merge(taken), stored_floor_ms_ = floor_before;
    if (splits) bytes_max /= 2;
    if (!splits && (!written || last)) co_return written;
  }
  co_return co_await kv_.durable(kv_.visible_version());
}

// Earlier releases chain the hashes, which takes a pass over all rows after every change.
uint64_t ControlStore::digest() const {
  if (has_level(kAccountsLevel)) return hash_sum_ + static_cast<uint64_t>(floor_ms_);
  if (digest_) return *digest_;
  uint64_t digest = 0;
  for (const auto& [key, row] : rows_) digest = hash_of(row, digest);
  digest_ = digest;
  return digest;
}

ControlStore::Rows::const_iterator ControlStore::row_after(std::string_view place) const {
  if (place.empty()) return rows_.begin();
  Reader reader(place);
  std::string table(reader.bytes());
  return rows_.upper_bound(RowKey(std::move(table), std::string(reader.rest())));
}

rows::ControlMessage ControlStore::page_after(std::string after) const {
  rows::ControlMessage page;
  page.set_kind(rows::ControlMessage::PUSH);
  auto it = row_after(after);
  page.set_floor_ms(floor_ms_);
  page.set_begin(std::move(after));
  size_t bytes = 0;
  for (; it != rows_.end() && bytes < kPageBytesMax; ++it) {
    bytes += add_to_page(page, it->second);
    page.set_after(place_of(it->first.first, it->first.second));
  }
  page.set_more(it != rows_.end());
  return page;
}

Task<Result<PeerMessage>> ControlStore::serve(NodeId from, PeerMessage request) {
  rows::ControlMessage message;
  if (!message.ParseFromString(request.head))
    co_return fail(ErrorCode::kInvalid, "cannot decode a control table message");
  PeerMessage reply;
  switch (message.kind()) {
    case rows::ControlMessage::PUSH: {
      std::shared_ptr<const LayoutState> layout = topology_.layout();
      if (message.epoch() != 0 && layout && message.epoch() < layout->epoch)
        co_return fail(ErrorCode::kStale, "the layout has changed");
      if (message.epoch() != 0) {  // a new write, for which the reply counts as a copy
        CO_TRY_STATUS(check_fence(message));
      }
      // The sender has erased tombstones that this node lacks. Its later ones must not arrive
      // without them, or a deleted key would only lose the row that disables it.
      if (message.floor_ms() > floor_ms_ && !SEEDED_BUG("control-pushed-above-floor")) {
        CO_TRY_STATUS(co_await pull(from, kNoDeadline));
      }
      // Only pull() sees all pages.
      message.set_floor_ms(std::min(message.floor_ms(), floor_ms_));
      CO_TRY_STATUS(co_await merge(std::move(message)));
      co_return reply;
    }
    case rows::ControlMessage::DIGEST: {
      if (message.rows_size() > 0) {
        CO_TRY_STATUS(co_await merge(message));
        message.clear_rows();
      }
      const uint32_t epoch = topology_.layout() ? topology_.layout()->epoch : 0;
      if (message.epoch() > epoch)
        co_return fail(ErrorCode::kUnavailable, "this node has not adopted that layout yet");
      message.set_epoch(epoch);
      message.set_digest(digest());
      message.set_floor_ms(floor_ms_);
      reply.head = message.SerializeAsString();
      co_return reply;
    }
    case rows::ControlMessage::PULL:
      reply.head = page_after(message.after()).SerializeAsString();
      co_return reply;
    default:
      co_return fail(ErrorCode::kInvalid, "unknown control table message; upgrade this node");
  }
}

Task<Result<rows::ControlMessage>> ControlStore::digest_of(NodeId peer, uint32_t epoch,
                                                           TimePoint deadline) {
  rows::ControlMessage ask;
  ask.set_epoch(epoch);
  ask.set_kind(rows::ControlMessage::DIGEST);
  if (const auto* raised = fence(); raised && raised->wall_ms() > floor_ms_)
    *ask.add_rows() = *raised;
  // If this request overtook that row, the digests would differ and all rows would be pulled.
  const auto claims = rows_.find(RowKey(ControlLock::kClaimsTable, peers_.self().hex()));
  if (lock_.is_withdrawing() && claims != rows_.end()) *ask.add_rows() = claims->second;
  PeerMessage message;
  message.head = ask.SerializeAsString();
  CO_TRY(PeerMessage reply,
         co_await peers_.call(peer, PeerService::kControl, std::move(message),
                              std::min(deadline, runtime_.clock.after(kDigestTimeout))));
  rows::ControlMessage answer;
  if (!answer.ParseFromString(reply.head))
    co_return fail(ErrorCode::kInvalid, "cannot decode a control table message");
  co_return answer;
}

Task<Status> ControlStore::sync_with(NodeId peer, uint32_t epoch, TimePoint deadline) {
  CO_TRY(rows::ControlMessage answer, co_await digest_of(peer, epoch, deadline));
  Status same_epoch;
  if (epoch != 0 && answer.epoch() != epoch)
    same_epoch = fail(ErrorCode::kUnavailable, "the other node has adopted a later layout");
  Task<Status> catching_up = answer.digest() == digest() ? store() : pull(peer, deadline);
  CO_TRY_STATUS(co_await std::move(catching_up));
  co_return same_epoch;
}

Task<Result<rows::ControlMessage>> ControlStore::page_of(NodeId peer, std::string after,
                                                         TimePoint deadline) {
  rows::ControlMessage ask, page;
  ask.set_kind(rows::ControlMessage::PULL);
  ask.set_after(std::move(after));
  PeerMessage request;
  request.head = ask.SerializeAsString();
  CO_TRY(PeerMessage reply,
         co_await peers_.call(peer, PeerService::kControl, std::move(request),
                              std::min(deadline, runtime_.clock.after(kSyncTimeout))));
  if (!page.ParseFromString(reply.head))
    co_return fail(ErrorCode::kInvalid, "cannot decode a control table message");
  co_return page;
}

Task<Status> ControlStore::pull(NodeId peer, TimePoint deadline) {
  std::string after;
  for (int pages = 0; pages < kPagesMax; ++pages) {
    CO_TRY(rows::ControlMessage page, co_await page_of(peer, after, deadline));
    if (page.floor_ms() > floor_ms_) {
      co_await adoption_.acquire();
      const bool adopts = page.floor_ms() > floor_ms_;  // unless another pull has just done so
      Status done;
      if (adopts) done = co_await pull_with_floor(peer, deadline);
      adoption_.release();
      if (adopts) co_return done;
    }
    after = page.after();
    const bool more = page.more();
    CO_TRY_STATUS(co_await merge(std::move(page)));
    if (!more) co_return Status();
  }
  co_return peer_tables_are_too_large();
}

// A higher floor is adopted in one step with all rows. Otherwise a third node could bring back a
// row that an earlier page has dropped.
Task<Status> ControlStore::pull_with_floor(NodeId peer, TimePoint deadline) {
  rows::ControlMessage all;
  std::string after;
  for (int pages = 0; pages < kPagesMax; ++pages) {
    CO_TRY(rows::ControlMessage page, co_await page_of(peer, after, deadline));
    if (after.empty()) all.set_floor_ms(page.floor_ms());
    if (page.floor_ms() != all.floor_ms()) {  // it has risen since the first page
      after.clear(), all.Clear();
      continue;
    }
    after = page.after();
    all.mutable_rows()->MergeFrom(page.rows());
    if (!page.more()) co_return co_await merge(std::move(all));
  }
  co_return peer_tables_are_too_large();
}

Task<Status> ControlStore::hand_over(NodeId peer) {
  CO_TRY(rows::ControlMessage answer, co_await digest_of(peer, 0, kNoDeadline));
  if (answer.floor_ms() > floor_ms_) {  // some rows here may be deleted ones
    CO_TRY_STATUS(co_await pull(peer, kNoDeadline));
  }
  bool more = answer.digest() != digest();
  std::string after;
  for (int pages = 0; more && pages < kPagesMax; ++pages) {
    const rows::ControlMessage page = page_after(std::move(after));
    more = page.more();
    after = page.after();
    PeerMessage push;
    push.head = page.SerializeAsString();
    CO_TRY_STATUS(co_await peers_.call(peer, PeerService::kControl, std::move(push),
                                       runtime_.clock.after(kSyncTimeout)));
  }
  co_return Status();
}

// ---- the floor

const rows::ControlRow* ControlStore::fence() const {
  const auto it = rows_.find(RowKey(kFenceTable, ""));
  return it == rows_.end() ? nullptr : &it->second;
}

// The node that raises the floor would not have such a row, so it must not be acknowledged.
Status ControlStore::check_fence(const rows::ControlMessage& push) const {
  const rows::ControlRow* raised = fence();
  if (!raised || SEEDED_BUG("control-unfenced")) return {};
  for (const rows::ControlRow& row : push.rows())
    if (!row.removed() && row.origin_ms() == 0 && is_below(row, raised->wall_ms()))
      return concurrent_change();
  return {};
}

void ControlStore::adopt_floor(int64_t floor_ms) {
  if (floor_ms <= floor_ms_) return;
  floor_ms_ = floor_ms;
  for (auto it = rows_.begin(); it != rows_.end();) {
    const auto& [key, row] = *it++;
    if (row.removed() && is_below(row, floor_ms_))
      set_row(*erased_.insert(key).first, std::nullopt);
  }
}

// Each node of the majority takes the fence before it answers. So this node then has every row
// below the floor that was or will be acknowledged.
Task<Status> ControlStore::raise_floor(TimePoint deadline) {
  const bool is_due =
      tombstones_ >= limits.tombstones || (tombstones_ > 0 && rows_.size() >= limits.rows);
  if (!is_due || !has_level(kAccountsLevel)) co_return Status();
  std::vector<int64_t> origins;
  for (const auto& [key, row] : rows_)
    if (row.removed() && is_erasable(key.first)) origins.push_back(origin_of(row));
  std::ranges::sort(origins);
  const int64_t floor_ms = origins[origins.size() / 2];
  rows::ControlMessage proposal;
  rows::ControlRow& row = *proposal.add_rows();
  row.set_table(kFenceTable);
  set_rank(row, {floor_ms, 0, peers_.self()});
  CO_TRY_STATUS(co_await merge(std::move(proposal)));
  CO_TRY_STATUS(co_await confirm(deadline));
  adopt_floor(floor_ms);
  co_return co_await store();
}

// ---- is this all?

// A row that was acknowledged is on a majority of the members, of both sets while joint. A majority
// that answers under this epoch shares a member with it: had the layout changed before the row was
// written, that majority would have adopted the change.
Task<Status> ControlStore::compare_with_majority(TimePoint deadline) {
  if (!topology_.layout())
    co_return fail(ErrorCode::kUnavailable, "this node has not joined the cluster yet");
  const Replicas members = all_members(topology_);
  Gather<Status> compared;
  for (const NodeId& member : members.others)
    if (topology_.alive(member))
      compared.ask(scope_, member, sync_with(member, members.epoch, deadline));
  const std::vector<NodeId> same = co_await await_majority(
      runtime_.clock, scope_, compared, members.sets, peers_.self(), kConfirmGrace);
  if (members.sets.quorum(same) && topology_.layout()->epoch == members.epoch) co_return Status();
  co_return fail(
      ErrorCode::kUnavailable,
      "cannot reach a majority of the nodes to confirm that users and keys are up to date");
}

Task<Status> ControlStore::confirm(TimePoint deadline) {
  // A comparison under way may have passed by what this call is about.
  const uint64_t need = rounds_.begun + 1;
  while (rounds_.good < need) {
    if (rounds_.ended >= need) co_return rounds_.failure;
    if (rounds_.begun > rounds_.ended) {
      std::shared_ptr<Event> over = rounds_.over;
      bool in_time = co_await over->wait_until(runtime_.clock, deadline);
      if (!in_time)
        co_return fail(ErrorCode::kUnavailable, "the other nodes did not respond in time");
      continue;
    }
    ++rounds_.begun;
    std::shared_ptr<Event> over = rounds_.over = std::make_shared<Event>();
    if (runtime_.clock.now() < rounds_.not_before)
      co_await runtime_.clock.sleep(rounds_.not_before - runtime_.clock.now());
    Status done = co_await compare_with_majority(deadline);
    rounds_.not_before = runtime_.clock.after(kConfirmPause);
    if (!done && runtime_.clock.now() >= deadline) {
      --rounds_.begun;  // others who wait for it may have more time
      over->set();
      co_return done;
    }
    rounds_.ended = rounds_.begun;
    if (done) rounds_.good = rounds_.begun;
    rounds_.failure = std::move(done);
    over->set();
  }
  co_return Status();
}

Job ControlStore::job() {
  Job job;
  job.name = "control-tables";
  job.pass = [this](Scope&) { return compare_with_all(); };
  job.pause = every(kSyncEvery);
  return job;
}

Task<Status> ControlStore::compare_with_all() {
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  std::vector<Member> members;
  if (layout) members = layout->joint() ? layout->next->members : layout->current.members;
  const bool is_member = std::any_of(members.begin(), members.end(),
                                     [&](const Member& one) { return one.id == peers_.self(); });
  co_await lock_.clean_up();
  Status last;
  if (!unstored_.empty() || !erased_.empty()) last = co_await store();
  if (last && is_member && is_first_live_member(topology_))
    last = co_await raise_floor(runtime_.clock.after(kRaiseTimeout));
  for (const Member& member : members) {
    if (member.id == peers_.self() || !topology_.alive(member.id)) continue;
    const bool distant = topology_.is_distant(member.id);
    const Agreed now{runtime_.clock.now(), digest(), peers_.connection(member.id)};
    const Agreed before = agreed_[member.id];
    const bool changed = now.digest != before.digest;
    if (distant && !changed && now.connection == before.connection &&
        now.at - before.at < kDistantSyncEvery)
      continue;
    Status synced = co_await sync_with(member.id);
    // The members pull only from each other, and distant ones seldom.
    if (synced && (!is_member || (distant && changed))) synced = co_await hand_over(member.id);
    if (synced) agreed_[member.id] = now;
    if (!synced) last = fail(synced.code(), member.name + ": " + synced.error().message);
  }
  if (!is_member) co_return last;
  // The node that made a change may have stopped before it reached a gateway.
  for (const GatewayNode& gateway : layout->gateways) {
    const uint64_t now = digest();
    if (!topology_.alive(gateway.id) || agreed_[gateway.id].digest == now) continue;
    const Status sent = co_await hand_over(gateway.id);
    if (sent) agreed_[gateway.id].digest = now;
  }
  co_return last;
}

}  // namespace covey
