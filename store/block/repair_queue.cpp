#include "store/block/repair_queue.h"

#include <algorithm>
#include <chrono>

#include "base/async/together.h"
#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/block/block_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kQueueMax = 65536;
constexpr size_t kPerRound = 1024;
constexpr Duration kLook = std::chrono::seconds(1);
constexpr Duration kAgain = std::chrono::seconds(10);  // what could not be fetched
constexpr Duration kFetchTimeout = std::chrono::seconds(10);

std::string row_of(const BlockKey& key) { return block_row_key(TableId::kBlockRepairs, key); }

}  // namespace

RepairQueue::RepairQueue(Runtime runtime, Scope& scope, Kv& kv, const Topology& topology,
                         SegmentStore& segments, const Coverage& coverage, BlockTransfer& transfer,
                         BlockFetcher& fetcher, StripeRestorer& restorer)
    : runtime_(runtime),
      scope_(scope),
      kv_(kv),
      topology_(topology),
      segments_(segments),
      coverage_(coverage),
      transfer_(transfer),
      fetcher_(fetcher),
      restorer_(restorer) {}

// Rows of earlier releases are empty.
Result<std::optional<WallTime>> RepairQueue::wanted_since(const BlockKey& key) const {
  TRY(std::optional<KvValue> row, kv_.get(row_of(key)));
  if (!row) return std::nullopt;
  Reader r(row->bytes);
  WallTime since{static_cast<int64_t>(r.u64())};
  return r.done() ? since : runtime_.clock.wall_now();
}

void RepairQueue::add(const BlockKey& key) {
  fresh_ = true;
  if (size_ >= kQueueMax) return;  // the scrub finds it again
  auto already = wanted_since(key);
  if (already && *already) return;
  std::string now;
  Writer(now).u64(static_cast<uint64_t>(runtime_.clock.wall_now().ms));
  WriteBatch batch;
  batch.put(row_of(key), std::move(now));
  Status kept = kv_.write_unlogged(std::move(batch));
  if (!kept)
    log_warn("cannot queue a repair, deferring it to the next scrub: {}", to_string(kept.error()));
  ++size_;
}

Result<std::vector<BlockKey>> RepairQueue::waiting(PartitionId home) const {
  std::vector<BlockKey> keys;
  std::string begin = block_row_prefix(TableId::kBlockRepairs, home);
  auto rows = kv_.scan(begin, block_row_prefix(TableId::kBlockRepairs, home + 1));
  for (; rows->valid(); rows->next())
    if (auto key = decode_block_row_key(rows->key())) keys.push_back(*key);
  TRY_STATUS(rows->status());
  return keys;
}

void RepairQueue::give_up(const std::vector<BlockKey>& keys) {
  WriteBatch batch;
  for (const BlockKey& key : keys) batch.erase(row_of(key));
  size_ -= std::min<uint64_t>(size_, keys.size());
  Status erased = kv_.write_unlogged(std::move(batch));
  if (!erased)
    log_debug("cannot remove entries from the repair queue: {}", to_string(erased.error()));
}

Job RepairQueue::job() {
  Job job;
  job.name = "repairs";
  job.pass = [this](Scope&) { return repair_round(); };
  job.pause = every(kLook);
  job.due = [this] { return fresh_ || runtime_.clock.now() >= all_at_; };
  job.progress = [this] {
    JobProgress progress;
    if (size_ > 0) progress.doing = human_count(size_, "block") + " waiting for repair";
    return progress;
  };
  return job;
}

Task<Status> RepairQueue::repair_round() {
  fresh_ = false;
  all_at_ = runtime_.clock.after(kAgain);
  std::vector<BlockKey> keys;
  uint64_t count = 0;
  co_await kv_.load_rows(table_begin(TableId::kBlockRepairs), table_end(TableId::kBlockRepairs));
  auto rows = kv_.scan(table_begin(TableId::kBlockRepairs), table_end(TableId::kBlockRepairs));
  for (; rows->valid(); rows->next()) {
    const BlockKey key = decode_block_row_key(rows->key()).value_or(BlockKey{});
    ++count;
    if (cursor_ < key && keys.size() < kPerRound) keys.push_back(key);
  }
  CO_TRY_STATUS(rows->status());
  rows.reset();
  size_ = count;
  cursor_ = keys.size() == kPerRound ? keys.back() : BlockKey();
  if (keys.size() == kPerRound) fresh_ = true;  // go on with the rest
  auto repair = [&](size_t i) { return repair_one(keys[i]); };
  co_return co_await for_each_at_once(runtime_.loop, keys.size(), kFetchLanes, repair);
}

// What is needed in its place joins the queue.
bool RepairQueue::is_needed(const BlockKey& key) {
  bool needed = false;
  for (const BlockId& id : coverage_.lacking(key)) {
    needed = needed || id == key.id;
    if (id != key.id) add({key.home, id});
  }
  return needed;
}

Task<Result<FetchedBlock>> RepairQueue::find_copy(BlockKey key, Search& search) {
  for (const NodeId& node : search.nodes) {
    if (!topology_.alive(node) || scope_.stop_requested()) continue;
    auto copy = co_await fetcher_.copy_from(node, key, runtime_.clock.after(kFetchTimeout));
    if (copy) {
      search.source = node;
      co_return copy;
    }
    log_debug("cannot repair block {} {} from {}: {}", key.id.version.hex(), key.id.index,
              short_name(node), to_string(copy.error()));
    search.damaged += copy.is(ErrorCode::kCorrupt);
    if (!copy.is(ErrorCode::kNotFound)) continue;
    ++search.lacking;
    auto refused = co_await transfer_.refused_at(node, key.home, std::vector(1, key.id),
                                                 runtime_.clock.after(kFetchTimeout));
    if (refused && is_there(refused->front())) ++search.refusing;
  }
  if (!coverage_.is_possible())
    co_return fail(ErrorCode::kNotFound, "no replica returned the block");
  const auto lost = co_await restorer_.lost_of(key.home, std::vector(1, key.id),
                                               runtime_.clock.after(kFetchTimeout));
  if (lost && !lost->empty())
    co_return fail(ErrorCode::kNotFound, "too many blocks of its erasure-coded group are lost");
  co_return co_await restorer_.compute(key, runtime_.clock.after(2 * kFetchTimeout));
}

// A replica can be left with a row of an object that others have given back: the parts of an upload
// that stays 'completing', say. Who refused the
// version for good did so on proof that no row will name it again (a displaced head, an ended
// upload: store/objects/reclaim/reclaim.h; an orphan: docs/internals/adr/0003-orphans.md). Replicas
// that joined since know nothing of it, so one such answer is enough; but only where all others
// lack the block, so that nobody could bring it anyway. Should a chosen row lift a refusal yet
// nothing is lost: the comparison looks for what rows name, in the queue or not.
Task<Status> RepairQueue::repair_one(BlockKey key) {
  if (scope_.stop_requested()) co_return Status();
  co_await load_block(segments_.index(), key);
  const Replicas replicas = replicas_of(topology_, key.home);
  auto given_back = [&] {
    return segments_.index().refused_for_good(key.id.version).value_or(false);
  };
  bool done = !replicas.self_in || given_back() || !is_needed(key);
  // An arbiter needs a block that it has lost only while a data node lacks it.
  if (!done && !replicas.self_keeps_blocks) done = co_await transfer_.is_on_data_nodes(key);
  Search search{replicas.others};
  bool may_come = false;
  if (!done) {
    FetchOrder order;
    order.home = key.home, order.ids.push_back(key.id), order.sources = replicas.others;
    order.copies = fetcher_.copies_elsewhere(key.home, coverage_.is_cut(key));
    order.deadline = runtime_.clock.after(kFetchTimeout);
    order.is_needed = [this](const BlockKey& one) { return !segments_.index().has(one); };
    order.obtain = [&](BlockKey one) { return find_copy(one, search); };
    const BlockFetcher::Outcomes outcomes = co_await fetcher_.fetch(std::move(order));
    const Result<bool>& fetched = outcomes.front();
    // The new copy may have been found bad again during the fetcher's rest.
    co_await load_block(segments_.index(), key);
    done = segments_.index().has(key) || given_back();
    may_come = !fetched.is(ErrorCode::kNotFound) && !fetched.is(ErrorCode::kCorrupt);
    if (fetched.value_or(false)) {
      ++repaired_;
      log_info("block {} {} was {}", key.id.version.hex(), key.id.index,
               search.source ? "repaired from " + short_name(*search.source)
                             : "reconstructed from its erasure-coded group");
    }
  }
  bool unchanged = replicas_of(topology_, key.home).all == replicas.all;
  if (!done && search.refusing > 0 && search.lacking == replicas.others.size() && unchanged) {
    done = true;
    log_info(
        "skipping the repair of block {} {}: no replica has the block, and its object version has "
        "been garbage-collected",
        key.id.version.hex(), key.id.index);
  }
  if (!done && !may_come && search.lacking + search.damaged == replicas.others.size() &&
      unchanged && on_lost) {
    auto since = wanted_since(key);
    if (since && *since) on_lost(key, **since);
  }
  if (done) {
    WriteBatch batch;
    batch.erase(row_of(key));
    Status erased = kv_.write_unlogged(std::move(batch));
    if (!erased)
      log_debug("cannot remove an entry from the repair queue: {}", to_string(erased.error()));
    if (size_ > 0) --size_;
  }
  co_return Status();
}

}  // namespace covey
