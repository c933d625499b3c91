#include "store/table/control_store.h"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <memory>

#include "base/core/advice.h"
#include "base/core/codec.h"
#include "base/core/limits.h"
#include "base/core/log.h"
#include "store/meta/keyspace.h"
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
constexpr size_t kRowsMax = 100000;
constexpr size_t kPageBytesMax = 512 * kKiB;
constexpr int kPagesMax = 1000;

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

// Where a PULL goes on: the last row it has seen.
std::string place_of(const std::string& table, const std::string& key) {
  std::string place;
  Writer writer(place);
  writer.bytes(table);
  writer.raw(key);
  return place;
}

// Waits until all have answered, or until `grace` after a majority has succeeded. Returns the nodes
// that have succeeded, including this one.
template <class Reply>
Task<std::vector<NodeId>> await_majority(Clock& clock, const Scope& scope, Gather<Reply> replies,
                                         ReplicaSets sets, NodeId self, Duration grace) {
  for (TimePoint until = ControlStore::kNoDeadline;;) {
    std::vector<NodeId> good = replies.who([](const Reply& reply) { return reply.has_value(); });
    good.push_back(self);
    // A scope that is stopping may already have been joined, so no call is left in it.
    const bool is_enough = sets.quorum(good) && !scope.stop_requested();
    until = is_enough ? std::min(until, clock.after(grace)) : ControlStore::kNoDeadline;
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
  std::string begin = table_begin(TableId::kControl);
  std::string end = table_end(TableId::kControl);
  auto rows = kv_.scan(begin, end);
  for (; rows->valid(); rows->next()) {
    rows::ControlRow row;
    std::string_view value = rows->value();
    if (!row.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      return fail(ErrorCode::kCorrupt,
                  std::string("a control row does not decode. ") + kRefillAdvice);
    }
    hlc_.witness(stamp_of(row));
    RowKey key(row.table(), row.key());
    rows_[std::move(key)] = std::move(row);
  }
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

Result<rows::ControlRow> ControlStore::new_row(std::string table, std::string key,
                                               std::optional<std::string> value) const {
  if (value && value->size() > kRowBytesMax)
    return fail(ErrorCode::kTooLarge, "a control row is at most 64 KiB");
  if (value && rows_.size() >= kRowsMax)
    return fail(ErrorCode::kTooLarge, "the control tables are full");
  rows::ControlRow row;
  row.set_table(std::move(table));
  row.set_key(std::move(key));
  row.set_removed(!value);
  if (value) row.set_value(std::move(*value));
  return row;
}

Task<Status> ControlStore::put(std::string table, std::string key, std::string value,
                               TimePoint deadline) {
  CO_TRY(rows::ControlRow row, new_row(std::move(table), std::move(key), std::move(value)));
  co_return co_await write(std::move(row), deadline);
}

Task<Status> ControlStore::remove(std::string table, std::string key, TimePoint deadline) {
  CO_TRY(rows::ControlRow row, new_row(std::move(table), std::move(key), std::nullopt));
  co_return co_await write(std::move(row), deadline);
}

Task<Status> ControlStore::replace(std::string table, std::string key,
                                   std::optional<std::string> expected,
                                   std::optional<std::string> value, TimePoint deadline) {
  CO_TRY(rows::ControlRow row, new_row(table, key, std::move(value)));
  const std::string lock_name = ControlLock::name_of(table, key);
  CO_TRY_STATUS(co_await lock_.acquire(lock_name, deadline));
  Status done = fail(ErrorCode::kConflict, "the row has changed");
  // With what the wait has left of the deadline, the outcome of the write might stay unknown.
  if (get(table, key) == expected)
    done = co_await write(std::move(row), runtime_.clock.after(kSyncTimeout));
  lock_.release(lock_name);
  co_return done;
}

Task<Status> ControlStore::rewrite(std::string table, std::string key, std::string value,
                                   TimePoint deadline) {
  auto it = rows_.find(RowKey(table, key));
  if (it == rows_.end() || it->second.removed())
    co_return fail(ErrorCode::kNotFound, "no such row");
  rows::ControlRow row;
  row.set_table(std::move(table));
  row.set_key(std::move(key));
  row.set_value(std::move(value));
  HlcStamp just_above = rank_of(it->second);
  if ((just_above.counter & kRewritesMax) == kRewritesMax)
    co_return co_await write(std::move(row), deadline);
  ++just_above.counter;
  just_above.node = peers_.self();
  co_return co_await write_as(std::move(row), just_above, deadline);
}

void ControlStore::on_change(std::string table, std::function<void(std::string_view key)> watcher) {
  watchers_.emplace_back(std::move(table), std::move(watcher));
}

Task<Status> ControlStore::write(rows::ControlRow row, TimePoint deadline) {
  HlcStamp stamp = hlc_.tick(runtime_.clock.wall_now());
  stamp.counter <<= kRewriteBits;
  co_return co_await write_as(std::move(row), stamp, deadline);
}

Task<Status> ControlStore::write_as(rows::ControlRow row, HlcStamp rank, TimePoint deadline) {
  row.set_wall_ms(rank.wall_ms);
  row.set_counter(rank.counter);
  row.set_node(std::string(rank.node.view()));
  std::vector<rows::ControlRow> own;
  own.push_back(row);
  CO_TRY_STATUS(co_await merge(std::move(own)));
  for (;;) {
    Status done = co_await push(row, deadline);
    if (!done.is(ErrorCode::kStale)) co_return done;
    if (runtime_.clock.now() >= deadline)
      co_return fail(ErrorCode::kUnavailable, "the layout is changing: try again in a moment");
    co_await runtime_.clock.sleep(kStalePause);
  }
}

Task<Status> ControlStore::push(rows::ControlRow row, TimePoint deadline) {
  const Replicas members = all_members(topology_);
  rows::ControlMessage push;
  push.set_kind(rows::ControlMessage::PUSH);
  push.set_epoch(members.epoch);
  *push.add_rows() = std::move(row);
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
    if (!has_node(have, node)) missed_.add(node, push.rows(0).table());
  const bool stale =
      !acks.who([](const Result<PeerMessage>& ack) { return ack.is(ErrorCode::kStale); }).empty();
  if (stale || topology_.layout()->epoch != members.epoch)
    co_return fail(ErrorCode::kStale, "the layout has changed");
  if (!members.sets.quorum(have)) {
    co_return fail(
        ErrorCode::kUnavailable,
        "too few nodes answered: the change is stored here and spreads when they return");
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
  co_return fail(ErrorCode::kUnavailable, "no majority of the members answers");
}

Task<Status> ControlStore::merge(std::vector<rows::ControlRow> rows) {
  std::vector<RowKey> changed;
  bool full = false;
  for (rows::ControlRow& row : rows) {
    hlc_.witness(stamp_of(row));
    RowKey key(row.table(), row.key());
    auto it = rows_.find(key);
    if (it != rows_.end() && rank_of(it->second) >= rank_of(row)) continue;
    if (it == rows_.end() && rows_.size() >= kRowsMax) {
      full = true;
      continue;
    }
    rows_[key] = std::move(row);
    digest_.reset();
    unstored_.insert(key);
    changed.push_back(std::move(key));
  }
  // Who looks now sees the rows; so whoever watches must not learn of them later than the digest.
  for (const RowKey& key : changed) {
    for (size_t i = 0; i < watchers_.size(); ++i) {
      if (watchers_[i].first == key.first) watchers_[i].second(key.second);
    }
  }
  CO_TRY_STATUS(co_await store());
  if (full) co_return fail(ErrorCode::kTooLarge, "the control tables are full");
  co_return Status();
}

Task<Status> ControlStore::store() {
  while (!unstored_.empty()) {
    WriteBatch batch;
    batch.use_reserve();  // few and small, and keys must be taken back on a full disk, too
    std::set<RowKey> taken;
    for (size_t bytes = 0; !unstored_.empty() && bytes < kPageBytesMax;) {
      const rows::ControlRow& row = rows_.at(*unstored_.begin());
      bytes += row.ByteSizeLong();
      batch.put(kv_key(row.table(), row.key()), row.SerializeAsString());
      taken.insert(unstored_.extract(unstored_.begin()));
    }
    const bool last = unstored_.empty();
    // Kv refuses before it suspends, so no other call finds these rows missing from unstored_.
    Status written = co_await kv_.write(std::move(batch));
    if (!written) unstored_.merge(taken);
    if (!written || last) co_return written;
  }
  co_return co_await kv_.durable(kv_.visible_version());
}

// The order of rows is fixed, so equal tables have equal digests.
uint64_t ControlStore::digest() const {
  if (digest_) return *digest_;
  uint64_t digest = 0;
  for (const auto& [key, row] : rows_) {
    std::string text = place_of(key.first, key.second);
    Writer writer(text);
    writer.u64(static_cast<uint64_t>(row.wall_ms()));
    writer.u32(row.counter());
    writer.raw(row.node());
    digest = XXH3_64bits_withSeed(text.data(), text.size(), digest);
  }
  digest_ = digest;
  return digest;
}

rows::ControlMessage ControlStore::page_after(std::string after) const {
  rows::ControlMessage page;
  page.set_kind(rows::ControlMessage::PUSH);
  auto it = rows_.begin();
  if (!after.empty()) {
    Reader reader(after);
    std::string table(reader.bytes());
    it = rows_.upper_bound(RowKey(std::move(table), std::string(reader.rest())));
  }
  size_t bytes = 0;
  for (; it != rows_.end() && bytes < kPageBytesMax; ++it) {
    bytes += it->second.ByteSizeLong();
    *page.add_rows() = it->second;
    page.set_after(place_of(it->first.first, it->first.second));
  }
  page.set_more(it != rows_.end());
  return page;
}

Task<Result<PeerMessage>> ControlStore::serve(NodeId from, PeerMessage request) {
  rows::ControlMessage message;
  if (!message.ParseFromString(request.head))
    co_return fail(ErrorCode::kInvalid, "a control message does not decode");
  PeerMessage reply;
  switch (message.kind()) {
    case rows::ControlMessage::PUSH: {
      std::shared_ptr<const LayoutState> layout = topology_.layout();
      if (message.epoch() != 0 && layout && message.epoch() < layout->epoch)
        co_return fail(ErrorCode::kStale, "the layout has changed");
      std::vector<rows::ControlRow> rows(message.rows().begin(), message.rows().end());
      CO_TRY_STATUS(co_await merge(std::move(rows)));
      co_return reply;
    }
    case rows::ControlMessage::DIGEST: {
      const uint32_t epoch = topology_.layout() ? topology_.layout()->epoch : 0;
      if (message.epoch() > epoch)
        co_return fail(ErrorCode::kUnavailable, "this node has not adopted that layout yet");
      message.set_epoch(epoch);
      message.set_digest(digest());
      reply.head = message.SerializeAsString();
      co_return reply;
    }
    case rows::ControlMessage::PULL:
      reply.head = page_after(message.after()).SerializeAsString();
      co_return reply;
    default: co_return fail(ErrorCode::kInvalid, "an unknown control message: upgrade this node");
  }
}

Task<Result<rows::ControlMessage>> ControlStore::digest_of(NodeId peer, uint32_t epoch,
                                                           TimePoint deadline) {
  rows::ControlMessage ask;
  ask.set_epoch(epoch);
  ask.set_kind(rows::ControlMessage::DIGEST);
  PeerMessage message;
  message.head = ask.SerializeAsString();
  CO_TRY(PeerMessage reply,
         co_await peers_.call(peer, PeerService::kControl, std::move(message),
                              std::min(deadline, runtime_.clock.after(kDigestTimeout))));
  rows::ControlMessage answer;
  if (!answer.ParseFromString(reply.head))
    co_return fail(ErrorCode::kInvalid, "a control message does not decode");
  co_return answer;
}

Task<Status> ControlStore::sync_with(NodeId peer, uint32_t epoch, TimePoint deadline) {
  CO_TRY(rows::ControlMessage answer, co_await digest_of(peer, epoch, deadline));
  Status same_epoch;
  if (epoch != 0 && answer.epoch() != epoch)
    same_epoch = fail(ErrorCode::kUnavailable, "the other node has adopted a later layout");
  if (answer.digest() == digest()) {
    CO_TRY_STATUS(co_await store());
    co_return same_epoch;
  }
  rows::ControlMessage ask;
  ask.set_epoch(epoch);
  ask.set_kind(rows::ControlMessage::PULL);
  for (int pages = 0; pages < kPagesMax; ++pages) {
    PeerMessage pull;
    pull.head = ask.SerializeAsString();
    CO_TRY(PeerMessage page,
           co_await peers_.call(peer, PeerService::kControl, std::move(pull),
                                std::min(deadline, runtime_.clock.after(kSyncTimeout))));
    if (!answer.ParseFromString(page.head))
      co_return fail(ErrorCode::kInvalid, "a control message does not decode");
    std::vector<rows::ControlRow> rows(answer.rows().begin(), answer.rows().end());
    CO_TRY_STATUS(co_await merge(std::move(rows)));
    if (!answer.more()) break;
    ask.set_after(answer.after());
  }
  co_return same_epoch;
}

Task<Status> ControlStore::hand_over(NodeId peer) {
  CO_TRY(rows::ControlMessage answer, co_await digest_of(peer, 0, kNoDeadline));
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
  co_return fail(ErrorCode::kUnavailable,
                 "too few nodes answer to know whether this node has all users and keys");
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
        co_return fail(ErrorCode::kUnavailable, "the other nodes do not answer in time");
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
  if (!unstored_.empty()) last = co_await store();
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
