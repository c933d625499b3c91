#include "store/block/pair_restorer.h"

#include <algorithm>

#include "store/block/block_loads.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kPairFetchWithin = std::chrono::seconds(15);  // then the next replica is asked
constexpr Duration kPairAnswerWithin = std::chrono::seconds(2);

}  // namespace

// One bad block beside a dead box loses a coded pair, and must not keep a box that was removed in
// the layout. Of two that are removed and down, one is more likely drained than dead.
bool PairRestorer::may_come_back(PartitionId home, const NodeId& node) const {
  const auto state = topology_.layout();
  if (state->replaced(node)) return false;
  auto is_gone = [&](const NodeId& one) {
    return state->has_departed(one) && !topology_.alive(one);
  };
  if (!coverage_.is_possible() || !is_gone(node)) return true;
  const std::vector<NodeId> replicas = state->current.replicas(home);
  return std::count_if(replicas.begin(), replicas.end(), is_gone) > 1;
}

// REQUIRES: at most kBlockIdsMax ids.
Task<Result<std::vector<BlockId>>> PairRestorer::nowhere(PartitionId home, std::vector<BlockId> ids,
                                                         TimePoint deadline) {
  co_await load_blocks(segments_.index(), home, ids);
  std::erase_if(ids, [&](const BlockId& id) { return segments_.index().has({home, id}); });
  for (const NodeId& node : nearest_first(topology_, replicas_of(topology_, home).others)) {
    if (ids.empty()) break;
    if (coverage_.is_possible() && !topology_.alive(node) && !may_come_back(home, node)) continue;
    CO_TRY(const std::vector<Holding> held, co_await transfer_.held_at(node, home, ids, deadline));
    size_t kept = 0;
    for (size_t i = 0; i < ids.size(); ++i)
      if (!is_there(held[i])) ids[kept++] = ids[i];
    ids.resize(kept);
  }
  co_return ids;
}

Task<Result<std::vector<BlockId>>> PairRestorer::lost_of(PartitionId home, std::vector<BlockId> ids,
                                                         TimePoint deadline) {
  constexpr size_t kAskedAtOnce = kBlockIdsMax / 2;
  std::vector<BlockId> lost;
  for (size_t at = 0; at < ids.size(); at += kAskedAtOnce) {
    std::vector<BlockId> some(ids.data() + at,
                              ids.data() + std::min(ids.size(), at + kAskedAtOnce));
    CO_TRY(some, co_await nowhere(home, std::move(some), deadline));
    std::vector<BlockId> others;
    for (const BlockId& id : some)
      for (const BlockId& other : others_of(id)) others.push_back(other);
    if (coverage_.is_possible()) {
      CO_TRY(others, co_await nowhere(home, std::move(others), deadline));
    }
    std::sort(others.begin(), others.end());
    auto is_nowhere = [&](const BlockId& id) {
      return std::binary_search(others.begin(), others.end(), id);
    };
    for (const BlockId& id : some)
      if (is_nowhere(others_of(id)[0]) || is_nowhere(others_of(id)[1])) lost.push_back(id);
    co_await runtime_.loop.yield();
  }
  std::sort(lost.begin(), lost.end());
  co_return lost;
}

Task<Result<FetchedBlock>> PairRestorer::find(BlockKey key, bool only_live, TimePoint deadline,
                                              Urgency urgency) {
  auto here = co_await segments_.read_record(key);
  if (here) co_return FetchedBlock{key, std::move(here->first.owner), std::move(here->second), {}};
  bool unsure = !here.is(ErrorCode::kNotFound) && !here.is(ErrorCode::kCorrupt);
  std::vector<NodeId> nodes = nearest_first(topology_, replicas_of(topology_, key.home).others);
  coverage_.keeper_first(key, nodes);
  for (const NodeId& node : nodes) {
    Result<FetchedBlock> copy = fail(ErrorCode::kUnavailable);
    const TimePoint until = std::min(deadline, runtime_.clock.after(kPairFetchWithin));
    if (!only_live || topology_.alive(node))
      copy = co_await transfer_.fetch(node, key, until, urgency);
    if (copy) co_return copy;
    const bool lacks_it = copy.is(ErrorCode::kNotFound) || copy.is(ErrorCode::kCorrupt);
    unsure = unsure || (!lacks_it && may_come_back(key.home, node));
  }
  if (unsure)
    co_return fail(ErrorCode::kUnavailable, "none of the replicas that store this block responded");
  co_return fail(ErrorCode::kNotFound, "no replica has an intact copy of this block");
}

// One after the other: of a version that is not coded the first is missing, and nothing travels.
Task<Result<FetchedBlock>> PairRestorer::compute(BlockKey key, TimePoint deadline,
                                                 Urgency urgency) {
  const std::array<BlockId, 2> others = others_of(key.id);
  const BlockKey first_key{key.home, others[0]}, second_key{key.home, others[1]};
  const Duration allowed = deadline - runtime_.clock.now();
  CO_TRY(FetchedBlock first, co_await find(first_key, false, deadline, urgency));
  // The first may have come slowly but steadily, and taken all the time.
  deadline = std::max(deadline, runtime_.clock.after(std::min(allowed, kPairAnswerWithin)));
  CO_TRY(FetchedBlock second, co_await find(second_key, false, deadline, urgency));
  auto third = [column = column_of(key.id), a = std::move(first.payload),
                b = std::move(second.payload)] { return third_of(column, a.view(), b.view()); };
  CO_TRY(Blob payload, co_await runtime_.cpu.run(std::move(third)));
  co_return FetchedBlock{key, std::move(first.owner), std::move(payload), {}};
}

Task<Result<FetchedBlock>> PairRestorer::obtain(BlockKey key, TimePoint deadline) {
  co_await load_block(segments_.index(), key);
  const std::array<BlockId, 2> others = others_of(key.id);
  const bool both_here = std::all_of(others.begin(), others.end(), [&](const BlockId& id) {
    return segments_.index().has({key.home, id});
  });
  Result<FetchedBlock> copy =
      fail(ErrorCode::kUnavailable, "no replica was queried for this block");
  if (!both_here) copy = co_await find(key, true, deadline);
  if (copy) co_return copy;
  Result<FetchedBlock> computed = co_await compute(key, deadline);
  if (!computed.is(ErrorCode::kNotFound)) co_return computed;
  // A replica that is down may have it, or one that has just got its copies back.
  co_return co_await find(key, false, deadline);
}

Task<bool> PairRestorer::is_given_back(BlockKey key, TimePoint deadline) {
  const Replicas replicas = replicas_of(topology_, key.home);
  for (const NodeId& node : replicas.others) {
    if (!topology_.alive(node)) continue;
    const TimePoint until = std::min(deadline, runtime_.clock.after(kPairAnswerWithin));
    const auto refused =
        co_await transfer_.refused_at(node, key.home, std::vector(1, key.id), until);
    if (refused && is_there(refused->front())) co_return true;
  }
  co_return false;
}

}  // namespace covey
