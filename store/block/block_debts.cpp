#include "store/block/block_debts.h"

#include <cstring>

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/block/block_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kDebtsPerRound = 1024;
// One question covers a batch. Its copies travel together, so that they share a disk sync.
constexpr size_t kDebtsPerBatch = 32, kDebtBytesAtOnce = kMiB;
constexpr Duration kDebtAnswerWithin = std::chrono::seconds(10);
constexpr Duration kUnpaidRoundPause = std::chrono::seconds(1);
constexpr Duration kYoungFor = std::chrono::seconds(15);
constexpr size_t kYoungMax = 65536;
constexpr Duration kForwardedWithin = std::chrono::seconds(60);
constexpr size_t kForwardsWaitingMax = 4096, kForwardsAtOnce = 32;
// What may wait for another site, beyond what this node has forwarded lately. So a node with a poor
// uplink soon refuses, and the better uplink does more.
constexpr size_t kForwardBytesForOthers = 8 * kMiB;
constexpr Duration kDebtsEvery = std::chrono::seconds(5);

uint64_t hash_of(const BlockId& id) {
  uint64_t hash;
  std::memcpy(&hash, id.version.bytes.data(), sizeof hash);
  return hash ^ (id.index * 0x9e3779b97f4a7c15ull);
}

std::string debt_key(const BlockKey& block) { return block_row_key(TableId::kBlockDebts, block); }

}  // namespace

BlockDebts::BlockDebts(Runtime runtime, Scope& scope, Kv& kv, Peers& peers,
                       const Topology& topology, SegmentStore& segments, BlockTransfer& transfer)
    : runtime_(runtime),
      scope_(scope),
      kv_(kv),
      peers_(peers),
      topology_(topology),
      segments_(segments),
      transfer_(transfer) {}

Task<Status> BlockDebts::put_here(BlockMessage message, Blob payload, bool is_copy) {
  BlockKey key{message.home, message.id};
  WriteBatch batch;
  batch.put(debt_key(key), "");
  if (young_.size() >= kYoungMax) young_.clear();
  young_[hash_of(message.id)] = runtime_.clock.after(kYoungFor);
  CO_TRY_STATUS(co_await segments_.put(key, std::move(message.owner), std::move(payload),
                                       std::move(batch), std::move(message.chunk_crcs)));
  co_return is_copy ? Status() : segments_.index().may_be_named(key.id.version);
}

void BlockDebts::recovered(BlockKey key) {
  WriteBatch batch;
  batch.put(debt_key(key), "");
  Status kept = kv_.write_deferred(batch);
  if (!kept) kept = kv_.write_unlogged(std::move(batch));
  if (!kept)
    log_warn("cannot schedule a replica check for a recovered block: {}", to_string(kept.error()));
}

void BlockDebts::settled(const BlockMessage& message) {
  if (message.epoch != topology_.layout()->epoch) return;
  for (const BlockId& id : message.ids) pay({message.home, id});
}

void BlockDebts::announce_settled(const BlockKey& key, const Replicas& replicas) {
  BlockMessage message;
  message.kind = BlockMessageKind::kSettled;
  message.home = key.home;
  message.ids.push_back(key.id);
  message.epoch = replicas.epoch;
  const std::string head = encode_block_message(message);
  for (const NodeId& node : replicas.others)
    if (replicas.sets.keeps_blocks(node)) peers_.tell(node, PeerService::kBlock, head);
  settled(message);
}

bool BlockDebts::forward(BlockKey key, uint32_t bytes, const NodeId& for_node) {
  const bool for_other_site = transfer_.lines().is_slow(for_node);
  if (scope_.stop_requested() || to_forward_.size() >= kForwardsWaitingMax ||
      (for_other_site &&
       forward_bytes_ + waiting_bytes_ >= kForwardBytesForOthers + forwarded_bytes_))
    return false;
  postpone(key);
  to_forward_.push_back({key, bytes});
  waiting_bytes_ += bytes;
  start_forwarding();
  return true;
}

void BlockDebts::postpone(const BlockKey& key) {
  const auto young = young_.find(hash_of(key.id));
  if (young != young_.end()) young->second = runtime_.clock.after(kForwardedWithin);
}

// Most of what may be on its way to a node is left to clients.
void BlockDebts::start_forwarding() {
  while (!to_forward_.empty() && forwards_ < kForwardsAtOnce && !scope_.stop_requested() &&
         forward_bytes_ < transfer_.sending_limit() / 8) {
    const Forward one = to_forward_.front();
    to_forward_.pop_front();
    ++forwards_, forward_bytes_ += one.bytes, waiting_bytes_ -= one.bytes;
    scope_.spawn(forward_one(one));
  }
}

Task<void> BlockDebts::forward_one(Forward one) {
  Round round;
  co_await settle(one.key, round, true);
  if (round.paid > 0) forwarded_bytes_ += one.bytes;
  young_.erase(hash_of(one.key.id));
  co_await runtime_.loop.yield();  // many may end at once, and each begins the next
  --forwards_, forward_bytes_ -= one.bytes;
  start_forwarding();
}

void BlockDebts::pay(const BlockKey& key) {
  WriteBatch batch;
  batch.erase(debt_key(key));
  young_.erase(hash_of(key.id));
  Status erased = kv_.write_deferred(std::move(batch));
  if (!erased)
    log_debug("cannot remove a block from the delivery queue: {}", to_string(erased.error()));
}

Level BlockDebts::young() const { return {"blocks_young", young_.size(), kYoungMax, false}; }

Job BlockDebts::job() {
  Job copies;
  copies.name = "copies";
  copies.pass = [this](Scope&) { return settle_all(); };
  copies.pause = every(kDebtsEvery);
  copies.progress = [this] {
    JobProgress progress;
    if (count_ > 0)
      progress.doing = human_count(count_, "block") + " to check or send to other nodes";
    return progress;
  };
  return copies;
}

// The debts of the next page that are old enough.
Task<Result<std::vector<BlockKey>>> BlockDebts::next_page(RangeScan& scan) {
  CO_TRY(const RangeScan::Page page, co_await scan.next(kDebtsPerRound));
  std::vector<BlockKey> owed;
  const TimePoint now = runtime_.clock.now();
  for (const RangeScan::Row& row : page) {
    const BlockKey key = decode_block_row_key(row.key).value_or(BlockKey{});
    const auto young = young_.find(hash_of(key.id));
    if (young == young_.end() || now >= young->second) owed.push_back(key);
  }
  if (!scan.done()) co_await runtime_.loop.yield();
  co_return owed;
}

// One sweep over all debts. It slows down while none can be paid, as when a replica is offline.
Task<Status> BlockDebts::settle_all() {
  forwarded_bytes_ /= 2;
  uint64_t count = 0, unpaid = 0;
  for (RangeScan scan(kv_, table_begin(TableId::kBlockDebts));
       !scan.done() && !scope_.stop_requested();) {
    CO_TRY(const std::vector<BlockKey> owed, co_await next_page(scan));
    count += owed.size();
  }
  count_ = count;
  for (RangeScan scan(kv_, table_begin(TableId::kBlockDebts));
       count > 0 && !scan.done() && !scope_.stop_requested();) {
    CO_TRY(const std::vector<BlockKey> owed, co_await next_page(scan));
    count_ = std::max(count_, unpaid + owed.size());
    Round round;
    for (size_t next = 0; next < owed.size() && !scope_.stop_requested();) {
      const PartitionId home = owed[next].home;
      std::vector<BlockId> ids;
      for (; next < owed.size() && owed[next].home == home && ids.size() < kDebtsPerBatch; ++next)
        ids.push_back(owed[next].id);
      const uint64_t paid_before = round.paid;
      co_await settle_batch(home, std::move(ids), round);
      count_ -= round.paid - paid_before;
    }
    unpaid += owed.size() - round.paid;
    if (scan.done()) break;
    forwarded_bytes_ /= 2;
    count_ = std::max<uint64_t>(count_, 1);
    if (round.paid == 0 && !owed.empty())
      (void)co_await scope_.sleep(runtime_.clock, kUnpaidRoundPause);
  }
  count_ = unpaid;
  co_return Status();
}

Task<void> BlockDebts::settle_batch(PartitionId home, std::vector<BlockId> ids, Round& round) {
  const Replicas replicas = replicas_of(topology_, home);
  round.epoch = replicas.epoch, round.covered.clear();
  for (const NodeId& node : replicas.others) {
    // A node that has left the partition drops its copies, so it asks just before each.
    if (!replicas.self_in || !replicas.sets.keeps_blocks(node)) continue;
    if (round.away.contains(node) || !topology_.alive(node)) continue;
    const auto held =
        co_await transfer_.held_at(node, home, ids, runtime_.clock.after(kDebtAnswerWithin));
    if (!held) round.away.insert(node);
    for (size_t i = 0; held && i < ids.size(); ++i)
      if (is_covered((*held)[i])) round.covered[ids[i]].insert(node);
  }
  Scope deliveries;
  size_t bytes = 0;
  for (size_t i = 0; i < ids.size() && !scope_.stop_requested(); ++i) {
    const BlockKey key{home, ids[i]};
    const auto place = co_await read_place(segments_.index(), key);
    if (place && *place) bytes += (*place)->payload_bytes;
    deliveries.spawn(settle(key, round, false));
    if (bytes < kDebtBytesAtOnce) continue;
    co_await deliveries.join();
    bytes = 0;
  }
  co_await deliveries.join();
}

// Makes sure that every data node has the block, and counts it in `round` if so. While one replica
// is away, the others still get their copies.
Task<void> BlockDebts::settle(BlockKey key, Round& round, bool announce) {
  (void)co_await read_place(segments_.index(), key);
  if (!segments_.index().has_record(key)) {  // dropped, or set aside: nothing to give
    pay(key), ++round.paid;
    co_return;
  }
  const Replicas replicas = replicas_of(topology_, key.home);
  bool all = true;
  for (const NodeId& node : replicas.others) {
    if (!replicas.sets.keeps_blocks(node)) continue;
    if (round.epoch == replicas.epoch && round.covered[key.id].contains(node)) continue;
    if (round.away.contains(node) || !topology_.alive(node)) {
      all = false;
      continue;
    }
    Status brought = co_await transfer_.bring(key, node);
    if (brought) continue;
    log_debug("cannot send a block to {}: {}", short_name(node), to_string(brought.error()));
    if (!brought.is(ErrorCode::kConflict)) round.away.insert(node);
    all = false;
  }
  if (all && !replicas.self_in && replicas.sets.has_arbiter())
    all = co_await transfer_.is_on_data_nodes(key);
  if (!all || topology_.layout()->epoch != replicas.epoch) co_return;
  if (!replicas.self_in) {  // it came late, or back with a recovery: others hold the partition now
    std::vector<BlockKey> one;
    one.push_back(key);
    const Status dropped = co_await segments_.forget(std::move(one));
    if (!dropped) {
      log_debug("cannot delete the local copy of a transferred block, will retry: {}",
                to_string(dropped.error()));
      co_return;
    }
  }
  // Last: without a debt nobody would look at what is still here.
  if (announce) announce_settled(key, replicas);
  pay(key), ++round.paid;
}

}  // namespace covey
