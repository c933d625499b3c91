#include "store/block/stripe_restorer.h"

#include <algorithm>
#include <set>

#include "store/block/block_loads.h"
#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kStripeFetchWithin = std::chrono::seconds(15);  // then the next replica is asked
constexpr Duration kStripeAnswerWithin = std::chrono::seconds(2);
constexpr size_t kLocatedAtOnce = 1024;  // each costs the other node several look-ups
constexpr int kStripeSearchesMax = 3;

}  // namespace

// One bad block beside a dead box loses a coded stripe, and must not keep a box that was removed in
// the layout. If more are removed and down than a code tolerates, one is more likely drained than
// dead.
bool StripeRestorer::may_come_back(PartitionId home, const NodeId& node) const {
  const auto state = topology_.layout();
  if (state->replaced(node)) return false;
  auto is_gone = [&](const NodeId& one) {
    return state->has_departed(one) && !topology_.alive(one);
  };
  if (!coverage_.is_possible() || !is_gone(node)) return true;
  uint32_t gone = 0, narrow_gone = 0;
  for (const NodeId& one : state->current.replicas(home)) {
    if (!is_gone(one)) continue;
    ++gone;
    if (column_of(state->current, home, one) < all_columns(ErasureCode::kNarrow)) ++narrow_gone;
  }
  return gone > state->current.tolerance ||
         (narrow_gone > 1 && coverage_.may_use(home, ErasureCode::kNarrow));
}

Task<Result<std::vector<BlockId>>> StripeRestorer::nowhere(PartitionId home,
                                                           std::vector<BlockId> ids,
                                                           TimePoint deadline) {
  std::vector<BlockId> absent;
  for (size_t at = 0; at < ids.size(); at += kLocatedAtOnce) {
    std::vector<BlockId> some(ids.data() + at,
                              ids.data() + std::min(ids.size(), at + kLocatedAtOnce));
    co_await load_blocks(segments_.index(), home, some);
    std::erase_if(some, [&](const BlockId& id) { return segments_.index().has({home, id}); });
    for (const NodeId& node : nearest_first(topology_, replicas_of(topology_, home).others)) {
      if (some.empty()) break;
      if (coverage_.is_possible() && !topology_.alive(node) && !may_come_back(home, node)) continue;
      CO_TRY(const std::vector<Holding> held,
             co_await transfer_.held_at(node, home, some, deadline));
      size_t kept = 0;
      for (size_t i = 0; i < some.size(); ++i)
        if (!is_there(held[i])) some[kept++] = some[i];
      some.resize(kept);
    }
    absent.insert(absent.end(), some.begin(), some.end());
    co_await runtime_.loop.yield();
  }
  std::ranges::sort(absent);
  co_return absent;
}

Task<Result<std::vector<BlockId>>> StripeRestorer::lost_of(PartitionId home,
                                                           std::vector<BlockId> ids,
                                                           TimePoint deadline) {
  CO_TRY(std::vector<BlockId> lost, co_await nowhere(home, std::move(ids), deadline));
  if (!coverage_.is_possible()) co_return lost;
  std::set<BlockId> relatives;
  for (const BlockId& id : lost)
    for (const BlockId& other : relatives_of(id)) relatives.insert(other);
  std::vector<BlockId> absent(relatives.begin(), relatives.end());
  CO_TRY(absent, co_await nowhere(home, std::move(absent), deadline));
  const BlockTest exists = [&](const BlockId& id) {
    return !std::ranges::binary_search(absent, id);
  };
  std::erase_if(lost, [&](const BlockId& id) { return !inputs_of(id, exists).empty(); });
  co_return lost;
}

std::vector<BlockId> StripeRestorer::Search::inputs() const {
  if (has(key.id)) return {key.id};
  return inputs_of(key.id, [this](const BlockId& id) { return has(id); });
}

Task<Result<FetchedBlock>> StripeRestorer::fetch_from(NodeId node, BlockKey key, TimePoint deadline,
                                                      Urgency urgency) {
  if (node != topology_.self()) co_return co_await transfer_.fetch(node, key, deadline, urgency);
  CO_TRY(auto record, co_await segments_.read_record(key));
  co_return FetchedBlock{key, std::move(record.first.owner), std::move(record.second), {}};
}

// False: a source has failed, and is not tried again for that block. Parity comes first, so that
// nothing is transferred for a version that has none.
Task<bool> StripeRestorer::fetch_inputs(Search& search) {
  std::vector<BlockId> inputs = search.inputs();
  std::ranges::reverse(inputs);
  for (const BlockId& id : inputs) {
    if (search.fetched.contains(id)) continue;
    std::vector<NodeId>& sources = search.sources.at(id);
    const NodeId node = sources.front();
    const BlockKey key{search.key.home, id};
    const Duration allowed = search.deadline - runtime_.clock.now();
    const TimePoint until = runtime_.clock.after(std::min(allowed, kStripeFetchWithin));
    Result<FetchedBlock> block = co_await fetch_from(node, key, until, search.urgency);
    if (!block) {
      const bool lacks_it = block.is(ErrorCode::kNotFound) || block.is(ErrorCode::kCorrupt);
      search.outdated = search.outdated || block.is(ErrorCode::kNotFound);
      search.unsure = search.unsure || (!lacks_it && may_come_back(key.home, node));
      sources.erase(sources.begin());
      if (sources.empty()) search.sources.erase(id);
      co_return false;
    }
    search.fetched[id] = std::move(block->payload), search.owner = std::move(block->owner);
    // The block may have come slowly but steadily, and taken all the time.
    search.deadline =
        std::max(search.deadline, runtime_.clock.after(std::min(allowed, kStripeAnswerWithin)));
  }
  co_return true;
}

// With three replicas there is only one code, so the layout says who should have the inputs. That
// saves a round trip.
Task<bool> StripeRestorer::fetch_from_columns(Search& search) {
  const auto state = topology_.layout();
  const BlockKey key = search.key;
  if (search.takes_copy || is_parity(key.id) || state->current.copies != kCopiesDefault)
    co_return false;
  const Stripe stripe = Stripe::of_data(key.id, ErasureCode::kNarrow, kFirstParityIndex);
  for (const NodeId& node : state->current.replicas(key.home)) {
    const std::optional<uint8_t> column = column_of(state->current, key.home, node);
    const std::optional<BlockId> id = column ? stripe.block(*column) : std::nullopt;
    if (id && id != key.id && topology_.alive(node)) search.sources[*id].push_back(node);
  }
  if (search.inputs().empty()) co_return false;
  co_return co_await fetch_inputs(search);
}

// Fetches the inputs as soon as enough are known. Replicas that gossip reports as dead are asked
// only if the others are late or have too few.
Task<Status> StripeRestorer::collect(Search& search) {
  const PartitionId home = search.key.home;
  std::vector<BlockId> ids = relatives_of(search.key.id);
  if (search.takes_copy) ids.push_back(search.key.id);
  co_await load_blocks(segments_.index(), home, ids);
  for (const BlockId& id : ids)
    if (segments_.index().has({home, id})) search.sources[id].push_back(topology_.self());
  std::vector<NodeId> unasked = nearest_first(topology_, replicas_of(topology_, home).others);
  Gather<Result<std::vector<Holding>>> holdings;
  TimePoint late;
  for (size_t seen = 0;;) {
    for (; seen < holdings.answers().size(); ++seen) {
      const auto& [node, held] = holdings.answers()[seen];
      search.unsure = search.unsure || (!held && may_come_back(home, node));
      for (size_t i = 0; held && i < ids.size(); ++i)
        if (is_there((*held)[i])) search.sources[ids[i]].push_back(node);
    }
    const bool awaits_answers = !holdings.complete() && runtime_.clock.now() < late;
    // A copy is cheaper than a computation.
    const bool awaits_copy = search.takes_copy && awaits_answers && !search.has(search.key.id);
    if (!awaits_copy && !search.inputs().empty()) {
      const bool has_all = co_await fetch_inputs(search);
      if (has_all) co_return Status();
    } else if (!awaits_answers && !unasked.empty()) {
      const TimePoint until = std::min(search.deadline, runtime_.clock.after(kStripeFetchWithin));
      const bool asks_all = holdings.asked() > 0;
      for (const NodeId& node : std::exchange(unasked, {})) {
        if (asks_all || topology_.alive(node) || holdings.asked() == 0)
          holdings.ask(scope_, node, transfer_.held_at(node, home, ids, until));
        else
          unasked.push_back(node);
      }
      late = std::min(until, runtime_.clock.after(kStripeAnswerWithin));
    } else {
      const bool answered =
          co_await holdings.more(runtime_.clock, awaits_answers ? late : search.deadline);
      if (!answered && !awaits_answers && seen == holdings.answers().size()) break;
    }
  }
  const auto is_awaited = [&](const NodeId& node) { return may_come_back(home, node); };
  if (search.unsure || std::ranges::any_of(holdings.silent(), is_awaited))
    co_return fail(ErrorCode::kUnavailable, "none of the replicas that store this block responded");
  co_return fail(ErrorCode::kNotFound, "no replica has an intact copy of this block");
}

Task<Result<FetchedBlock>> StripeRestorer::restore(Search search) {
  const bool has_inputs = co_await fetch_from_columns(search);
  Status found;
  for (int searches = 0; !has_inputs && searches < kStripeSearchesMax; ++searches) {
    search.sources.clear(), search.unsure = search.outdated = false;
    found = co_await collect(search);
    // A replica may have exchanged its blocks for others between its answer and the fetch.
    if (found || !search.outdated) break;
  }
  CO_TRY_STATUS(std::move(found));
  const BlockId id = search.key.id;
  if (!search.fetched.contains(id)) {
    auto compute = [id, inputs = std::move(search.fetched)] { return compute_block(id, inputs); };
    CO_TRY(Blob payload, co_await runtime_.cpu.run(std::move(compute)));
    search.fetched = {{id, std::move(payload)}};
  }
  co_return FetchedBlock{search.key, std::move(search.owner), std::move(search.fetched[id]), {}};
}

Task<std::vector<BlockId>> StripeRestorer::given_back_of(PartitionId home, std::vector<BlockId> ids,
                                                         TimePoint deadline) {
  std::set<BlockId> given_back;
  const Replicas replicas = replicas_of(topology_, home);
  for (const NodeId& node : replicas.others) {
    if (!topology_.alive(node) || given_back.size() == ids.size()) continue;
    const TimePoint until = std::min(deadline, runtime_.clock.after(kStripeAnswerWithin));
    const auto refused = co_await transfer_.refused_at(node, home, ids, until);
    for (size_t i = 0; refused && i < ids.size(); ++i)
      if (is_there((*refused)[i])) given_back.insert(ids[i]);
  }
  co_return std::vector(given_back.begin(), given_back.end());
}

Task<bool> StripeRestorer::is_given_back(BlockKey key, TimePoint deadline) {
  std::vector<BlockId> ids(1, key.id);
  ids = co_await given_back_of(key.home, std::move(ids), deadline);
  co_return !ids.empty();
}

}  // namespace covey
