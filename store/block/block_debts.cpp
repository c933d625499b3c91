#include "store/block/block_debts.h"

#include <cstring>

#include "base/core/log.h"
#include "store/block/block_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kDebtsPerRound = 1024;
constexpr Duration kYoungFor = std::chrono::seconds(15);
constexpr size_t kYoungMax = 65536;
constexpr Duration kDebtsEvery = std::chrono::seconds(5);

uint64_t hash_of(const BlockId& id) {
  uint64_t hash;
  std::memcpy(&hash, id.version.bytes.data(), sizeof hash);
  return hash ^ (id.index * 0x9e3779b97f4a7c15ull);
}

std::string debt_key(const BlockKey& block) { return block_row_key(TableId::kBlockDebts, block); }

}  // namespace

BlockDebts::BlockDebts(Runtime runtime, Scope& scope, Kv& kv, const Topology& topology,
                       SegmentStore& segments, BlockTransfer& transfer)
    : runtime_(runtime),
      scope_(scope),
      kv_(kv),
      topology_(topology),
      segments_(segments),
      transfer_(transfer) {}

Task<Status> BlockDebts::put_here(BlockMessage message, Blob payload) {
  BlockKey key{message.home, message.id};
  WriteBatch batch;
  batch.put(debt_key(key), "");
  if (young_.size() >= kYoungMax) young_.clear();
  young_[hash_of(message.id)] = runtime_.clock.now();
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
  std::vector<BlockKey> owed;
  uint64_t count = 0;
  std::string begin = table_begin(TableId::kBlockDebts);
  std::string end = table_end(TableId::kBlockDebts);
  auto rows = kv_.scan(begin, end);
  TimePoint now = runtime_.clock.now();
  for (; rows->valid(); rows->next()) {
    const BlockKey key = decode_block_row_key(rows->key()).value_or(BlockKey{});
    auto young = young_.find(hash_of(key.id));
    if (young != young_.end() && now - young->second < kYoungFor) continue;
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
    auto settled_one = co_await settle(key, away);
    if (!settled_one)
      log_debug("an owed copy cannot be delivered yet: {}", to_string(settled_one.error()));
    if (settled_one && *settled_one) {
      ++done;
      if (count_ > 0) --count_;
    }
  }
  co_return done;
}

// Makes sure that every replica has the block. True: settled. `away`: replicas that did not answer
// in this round; they are not asked again, and the others get their copies meanwhile.
Task<Result<bool>> BlockDebts::settle(BlockKey key, std::shared_ptr<std::set<NodeId>> away) {
  if (!segments_.index().has(key)) {  // dropped, or set aside: nothing to give
    pay(key);
    co_return true;
  }
  const Replicas replicas = replicas_of(topology_, key.home);
  bool all = true;
  for (const NodeId& node : replicas.others) {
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
  if (!all || topology_.layout()->epoch != replicas.epoch) co_return false;
  if (!replicas.self_in) {  // it came late, or back with a recovery: others hold the partition now
    std::vector<BlockKey> one;
    one.push_back(key);
    CO_TRY_STATUS(co_await segments_.forget(std::move(one)));
  }
  // Last: without a debt nobody would look at what is still here.
  pay(key);
  co_return true;
}

}  // namespace covey
