#include "store/block/block_debts.h"

#include <cstring>

#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/block/block_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kDebtsPerRound = 1024;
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

Task<Status> BlockDebts::put_here(BlockMessage message, Blob payload) {
  BlockKey key{message.home, message.id};
  WriteBatch batch;
  batch.put(debt_key(key), "");
  if (young_.size() >= kYoungMax) young_.clear();
  young_[hash_of(message.id)] = runtime_.clock.after(kYoungFor);
  return segments_.put(key, std::move(message.owner), std::move(payload), std::move(batch),
                       std::move(message.chunk_crcs));
}

void BlockDebts::recovered(BlockKey key) {
  WriteBatch batch;
  batch.put(debt_key(key), "");
  Status kept = kv_.write_unlogged(std::move(batch));
  if (!kept) log_warn("a recovered block's copies are not checked: {}", to_string(kept.error()));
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
  auto away = std::make_shared<std::set<NodeId>>();
  const Result<bool> settled = co_await settle(one.key, std::move(away), true);
  if (settled.value_or(false)) forwarded_bytes_ += one.bytes;
  young_.erase(hash_of(one.key.id));
  co_await runtime_.loop.yield();  // many may end at once, and each begins the next
  --forwards_, forward_bytes_ -= one.bytes;
  start_forwarding();
}

void BlockDebts::pay(const BlockKey& key) {
  WriteBatch batch;
  batch.erase(debt_key(key));
  young_.erase(hash_of(key.id));
  Status erased = kv_.write_unlogged(std::move(batch));
  if (!erased) log_debug("an owed copy is kept for later: {}", to_string(erased.error()));
}

Level BlockDebts::young() const { return {"blocks_young", young_.size(), kYoungMax, false}; }

Job BlockDebts::job() {
  Job copies;
  copies.name = "copies";
  copies.pass = [this](Scope&) { return outcome_of(settle_all()); };
  copies.pause = every(kDebtsEvery);
  copies.progress = [this] {
    JobProgress progress;
    if (count_ > 0) progress.doing = std::to_string(count_) + " blocks to check or bring to others";
    return progress;
  };
  return copies;
}

Task<Result<size_t>> BlockDebts::settle_all() {
  forwarded_bytes_ /= 2;
  std::vector<BlockKey> owed;
  uint64_t count = 0;
  std::string begin = table_begin(TableId::kBlockDebts);
  std::string end = table_end(TableId::kBlockDebts);
  co_await kv_.load_rows(begin, end);
  auto rows = kv_.scan(begin, end);
  TimePoint now = runtime_.clock.now();
  for (; rows->valid(); rows->next()) {
    const BlockKey key = decode_block_row_key(rows->key()).value_or(BlockKey{});
    auto young = young_.find(hash_of(key.id));
    if (young != young_.end() && now < young->second) continue;
    ++count;
    // On from where the last round ended: debts to a node that is away must not hide the others.
    if (cursor_ < key && owed.size() < kDebtsPerRound) owed.push_back(key);
  }
  CO_TRY_STATUS(rows->status());
  rows.reset();
  count_ = count;
  cursor_ = owed.size() == kDebtsPerRound ? owed.back() : BlockKey();
  auto away = std::make_shared<std::set<NodeId>>();
  size_t done = 0;
  for (const BlockKey& key : owed) {
    if (scope_.stop_requested()) break;
    auto settled_one = co_await settle(key, away, false);
    if (!settled_one)
      log_debug("an owed copy cannot be delivered yet: {}", to_string(settled_one.error()));
    if (settled_one && *settled_one) {
      ++done;
      if (count_ > 0) --count_;
    }
  }
  co_return done;
}

// Makes sure that every data node has the block. True: settled. `away`: replicas that did not
// answer in this round; they are not asked again, and the others get their copies meanwhile.
Task<Result<bool>> BlockDebts::settle(BlockKey key, std::shared_ptr<std::set<NodeId>> away,
                                      bool announce) {
  (void)co_await read_place(segments_.index(), key);
  if (!segments_.index().has(key)) {  // dropped, or set aside: nothing to give
    pay(key);
    co_return true;
  }
  const Replicas replicas = replicas_of(topology_, key.home);
  bool all = true;
  for (const NodeId& node : replicas.others) {
    if (!replicas.sets.keeps_blocks(node)) continue;
    if (away->contains(node) || !topology_.alive(node)) {
      all = false;
      continue;
    }
    Status brought = co_await transfer_.bring(key, node);
    if (brought) continue;
    log_debug("{} does not take a block: {}", short_name(node), to_string(brought.error()));
    if (!brought.is(ErrorCode::kConflict)) away->insert(node);
    all = false;
  }
  if (all && !replicas.self_in && replicas.sets.has_arbiter())
    all = co_await transfer_.is_on_data_nodes(key);
  if (!all || topology_.layout()->epoch != replicas.epoch) co_return false;
  if (!replicas.self_in) {  // it came late, or back with a recovery: others hold the partition now
    std::vector<BlockKey> one;
    one.push_back(key);
    CO_TRY_STATUS(co_await segments_.forget(std::move(one)));
  }
  // Last: without a debt nobody would look at what is still here.
  if (announce) announce_settled(key, replicas);
  pay(key);
  co_return true;
}

}  // namespace covey
