#include "store/block/block_fetcher.h"

#include <algorithm>

#include "base/async/together.h"
#include "base/async/work_budget.h"
#include "store/block/block_loads.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

// The head start is limited, so that blocks that nobody can supply do not starve the others.
constexpr Duration kDelayPerCopy = std::chrono::seconds(1);
constexpr Duration kCopyTimeout = std::chrono::seconds(20), kGroupTimeout = std::chrono::seconds(5);
constexpr Duration kFetchRestMax = std::chrono::seconds(1);
constexpr int kFetchBusyRetries = 6;
constexpr Duration kFetchBusyPause = std::chrono::milliseconds(250);

}  // namespace

Task<BlockFetcher::Outcomes> BlockFetcher::fetch(FetchOrder order) {
  Outcomes outcomes(
      order.ids.size(),
      Result<bool>(fail(ErrorCode::kTimeout, "the block is still waiting to be fetched")));
  std::vector<Arrivals::Turn> turns;
  for (const BlockId& id : order.ids) {
    const BlockKey key{order.home, id};
    auto turn = co_await transfer_.arrivals().take_turn(key, order.deadline);
    if (!turn) co_return outcomes;
    turns.push_back(std::move(*turn));
  }
  // A slow line has its own pace (store/line), and leaves the disks mostly idle.
  const auto is_fast = [this](const NodeId& node) { return !transfer_.lines().is_slow(node); };
  const bool loads_disks = std::ranges::any_of(order.sources, is_fast);
  // A group alone keeps a disk busy with its reads.
  const bool runs_alone = loads_disks && order.ids.size() > 1 &&
                          runtime_.disk.budget().has_clients(runtime_.clock.now());
  const size_t lanes = runs_alone ? kFetchLanes : 1;
  const bool started = co_await take_lanes(order, lanes);
  if (!started) co_return outcomes;

  WorkBudget budget(runtime_, Work::kBlocks, nullptr, {.rest_max = kFetchRestMax});
  if (order.ids.size() > 1 && !order.sources.empty()) co_await fetch_group(order, outcomes);
  std::vector<size_t> left;
  for (size_t i = 0; i < outcomes.size(); ++i)
    if (outcomes[i].is(ErrorCode::kTimeout)) left.push_back(i);
  auto single = [&](size_t i) {
    return fetch_single(order, order.ids[left[i]], outcomes[left[i]]);
  };
  (void)co_await for_each_at_once(runtime_.loop, left.size(), order.at_once, single);
  turns.clear();
  if (loads_disks) (void)co_await budget.rest();
  lanes_used_ -= lanes;
  queue_changed_.set();
  co_return outcomes;
}

Task<bool> BlockFetcher::take_lanes(const FetchOrder& order, size_t lanes) {
  Clock& clock = runtime_.clock;
  const auto place = queue_.insert(clock.after(kDelayPerCopy * static_cast<int64_t>(order.copies)));
  while (clock.now() < order.deadline &&
         (place != queue_.begin() || lanes_used_ + lanes > kFetchLanes)) {
    queue_changed_.reset();
    (void)co_await queue_changed_.wait_until(clock, order.deadline);
    renew_turns(order);
  }
  const bool in_time = clock.now() < order.deadline;
  if (in_time) lanes_used_ += lanes;
  queue_.erase(place);
  queue_changed_.set();
  co_return in_time;
}

// Otherwise the nodes that owe these blocks would send them, too.
void BlockFetcher::renew_turns(const FetchOrder& order) {
  for (const BlockId& id : order.ids) transfer_.arrivals().fetch_goes_on({order.home, id});
}

// A source may lack the blocks, as when two nodes join together. The next one is then asked for the
// rest, because single requests cost several times as much.
Task<void> BlockFetcher::fetch_group(const FetchOrder& order, Outcomes& outcomes) {
  std::vector<BlockId> ids;
  auto find_needed = [&] {
    ids = order.ids;
    std::erase_if(ids, [&](const BlockId& id) { return !order.is_needed({order.home, id}); });
  };
  co_await segments_.index().kv().load(find_needed);
  Scope writes;
  size_t bytes = 0;
  for (auto sources = order.sources;
       !ids.empty() && !sources.empty() && bytes < kFetchGroupBytesMax;) {
    const NodeId node = idlest(sources);
    std::erase(sources, node);
    if (transfer_.lines().needs_pieces(node, kInBackground)) break;
    ++sending_[node];
    auto group =
        co_await transfer_.fetch_group(node, order.home, ids, runtime_.clock.after(kGroupTimeout));
    if (--sending_[node] == 0) sending_.erase(node);
    if (!group) break;
    for (FetchedBlock& copy : *group) {
      if (copy.key.home != order.home || std::erase(ids, copy.key.id) == 0) continue;
      const auto at = std::ranges::find(order.ids, copy.key.id) - order.ids.begin();
      bytes += copy.payload.size();
      writes.spawn(store(std::move(copy), outcomes[static_cast<size_t>(at)]));
    }
  }
  co_await writes.join();
}

Task<Status> BlockFetcher::fetch_single(const FetchOrder& order, BlockId id,
                                        Result<bool>& outcome) {
  if (runtime_.clock.now() >= order.deadline) co_return fail(ErrorCode::kTimeout);
  const BlockKey key{order.home, id};
  renew_turns(order);
  co_await load_block(segments_.index(), key);
  outcome = false;
  if (!order.is_needed(key)) co_return Status();
  Result<FetchedBlock> copy = co_await order.obtain(key);
  if (copy)
    co_await store(std::move(*copy), outcome);
  else
    outcome = std::unexpected<Error>(std::move(copy).error());
  co_return Status();
}

Task<void> BlockFetcher::store(FetchedBlock copy, Result<bool>& outcome) {
  Status stored;
  for (int tries = 0; tries < kFetchBusyRetries; ++tries) {
    WriteBatch no_debt;  // the source has the block, and other replicas fetch it themselves
    stored = co_await segments_.put(copy.key, copy.owner, copy.payload, std::move(no_debt),
                                    copy.chunk_crcs);
    if (!stored.is(ErrorCode::kOverloaded)) break;
    co_await runtime_.clock.sleep(kFetchBusyPause);
  }
  outcome = true;
  if (!stored) outcome = std::unexpected<Error>(std::move(stored).error());
}

size_t BlockFetcher::copies_elsewhere(PartitionId home, bool is_coded) const {
  const Replicas replicas = replicas_of(topology_, home);
  size_t copies = 0;
  for (const NodeId& node : replicas.others)
    if (replicas.sets.keeps_blocks_now(node) && topology_.alive(node)) ++copies;
  return is_coded ? copies - std::min(copies, replicas.sets.current.size() / 2) : copies;
}

// Who sends least at the moment. A source that alone fills this node's link fills its own as well,
// and what its clients and the other nodes wait for queues there behind blocks; several at once
// meet at this node's link, and theirs stay free.
NodeId BlockFetcher::idlest(const std::vector<NodeId>& sources) const {
  auto load = [this](const NodeId& node) {
    auto found = sending_.find(node);
    return found == sending_.end() ? 0 : found->second;
  };
  return *std::min_element(sources.begin(), sources.end(),
                           [&](const NodeId& a, const NodeId& b) { return load(a) < load(b); });
}

Task<Result<FetchedBlock>> BlockFetcher::copy_from(NodeId node, BlockKey key, TimePoint deadline) {
  ++sending_[node];
  Result<FetchedBlock> copy = fail(ErrorCode::kOverloaded);
  for (int tries = 0; tries < kFetchBusyRetries; ++tries) {
    TimePoint until = std::min(deadline, runtime_.clock.after(kCopyTimeout));
    copy = co_await transfer_.fetch(node, key, until);
    if (!copy.is(ErrorCode::kOverloaded)) break;
    co_await runtime_.clock.sleep(kFetchBusyPause);
  }
  if (--sending_[node] == 0) sending_.erase(node);
  co_return copy;
}

}  // namespace covey
