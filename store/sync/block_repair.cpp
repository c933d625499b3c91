#include "store/sync/block_repair.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/async/together.h"
#include "base/async/work_budget.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/block/block_loads.h"
#include "store/sync/partition_walk.h"
#include "store/sync/referenced_blocks.h"
#include "store/sync/waiting_repairs.h"

namespace covey {
namespace {

// After a call's deadline, for blocks that are on their way then: they would have to come again.
constexpr Duration kLastOnesWithin = std::chrono::seconds(5);
constexpr Duration kFruitlessExtension = std::chrono::seconds(10);
constexpr int kFruitlessMax = 12;
constexpr size_t kCutAtOnce = 16;  // versions, of up to 2,500 stripes each
constexpr Duration kQuickAnswerWithin = std::chrono::seconds(2);
constexpr size_t kCheckedAtOnce = 64;  // consecutive blocks of a version
constexpr size_t kSmallBlocksAtOnce = 12;
constexpr size_t kBacklogsMax = 16;  // of calls that ran out of time
constexpr WorkLimits kCheckLimits{.rest_max = std::chrono::milliseconds(500)};
constexpr size_t kLostLogged = 8;  // in one call
// Round trips that differ by less than this, or by less than a factor of two, are alike. More than
// this node's own queue adds while it is refilled: gossip measures it, of one source earlier than
// of the other.
constexpr Duration kAboutAsNear = std::chrono::milliseconds(20);

// Waiting for an offline node must not use up every call.
Duration list_timeout(const Topology& topology, const NodeId& node) {
  return topology.alive(node) ? std::chrono::seconds(10) : kQuickAnswerWithin;
}

// The other node has not answered, or not to the purpose: somebody else may.
bool silent_error(const Status& status) {
  return status.is(ErrorCode::kUnavailable) || status.is(ErrorCode::kTimeout) ||
         status.is(ErrorCode::kStale) || status.is(ErrorCode::kOverloaded) ||
         status.is(ErrorCode::kCancelled) || status.is(ErrorCode::kInvalid);
}

// How many of `nodes`, nearest first, are about as near as the nearest.
size_t count_near(const std::vector<NodeId>& nodes, const Topology& topology) {
  if (nodes.empty()) return 0;
  const NodeId nearest = nodes.front();
  const Duration most =
      std::max(2 * topology.round_trip(nearest), topology.round_trip(nearest) + kAboutAsNear);
  auto end = std::find_if(nodes.begin(), nodes.end(), [&](const NodeId& node) {
    return topology.alive(node) != topology.alive(nearest) ||
           topology.same_zone(node) != topology.same_zone(nearest) ||
           topology.round_trip(node) > most;
  });
  return static_cast<size_t>(end - nodes.begin());
}

}  // namespace

BlockRepair::BlockRepair(Runtime runtime, Kv& kv, const Topology& topology, BlockService& blocks)
    : runtime_(runtime),
      kv_(kv),
      topology_(topology),
      blocks_(blocks),
      turns_(runtime.clock),
      hand_over_(runtime, topology, blocks),
      checks_(topology, blocks.segments(), blocks.coverage()) {}

uint64_t BlockRepair::estimate(PartitionId partition) const {
  return blocks_.segments().index().bytes_of(partition);
}

BlockRepair::CatchUp BlockRepair::begin(PartitionId partition, const Replicas& replicas,
                                        TimePoint deadline) const {
  std::vector<NodeId> all = block_sources(topology_, replicas);
  size_t near = count_near(all, topology_);
  while (near > 1 && !replicas.sets.keeps_blocks(all[near - 1])) --near;
  // They take turns with the lists, from partition to partition, and share in the blocks.
  if (near > 1) std::rotate(all.begin(), all.begin() + partition % near, all.begin() + near);
  return {partition, replicas.epoch, deadline, std::move(all), near, {}};
}

// A call that may go on.
Status BlockRepair::still(const CatchUp& run) const {
  if (topology_.layout()->epoch != run.epoch)
    return fail(ErrorCode::kStale, "the layout has changed; the partition must be checked again");
  if (runtime_.clock.now() >= run.deadline)
    return fail(ErrorCode::kTimeout, "timed out before all blocks were fetched");
  return {};
}

bool BlockRepair::lacks(const BlockKey& key) const {
  const std::vector<BlockId> needed = blocks_.coverage().lacking(key);
  return std::count(needed.begin(), needed.end(), key.id) > 0 &&
         blocks_.segments().index().may_be_stored(key.id.version);
}

// Adds what this node needs, given that the block exists.
void BlockRepair::want(PartitionId partition, Wanted exists, std::vector<Wanted>& wanted) const {
  for (const BlockId& id : blocks_.coverage().lacking({partition, exists.id})) {
    if (!blocks_.segments().index().may_be_stored(id.version)) return;
    if (wanted.empty() || wanted.back().id != id)
      wanted.push_back({id, exists.bytes, id == exists.id});
  }
}

std::unique_ptr<BlockRepair::Place> BlockRepair::take_place(PartitionId partition, uint32_t epoch) {
  auto kept = places_.extract(partition);
  std::erase_if(places_, [epoch](const auto& one) { return one.second->epoch != epoch; });
  if (kept && kept.mapped()->epoch == epoch) return std::move(kept.mapped());
  auto fresh = std::make_unique<Place>();
  fresh->epoch = epoch;
  fresh->began = runtime_.clock.now();
  fresh->losses = checks_.losses(partition);
  return fresh;
}

Task<Status> BlockRepair::from_all(CatchUp& run, size_t& silent) {
  // Of all first: a node that has not cut a version down yet would bring all data blocks.
  for (const NodeId& node : run.others)
    if (topology_.alive(node)) (void)co_await adopt_cut(run, node, kQuickAnswerWithin);
  for (const NodeId& node : run.others) {
    const Duration within = list_timeout(topology_, node);
    Status done = co_await adopt_cut(run, node, within);
    if (done) done = co_await from_node(run, node, within);
    if (done) continue;
    CO_TRY_STATUS(still(run));
    if (!silent_error(done)) co_return done;
    log_debug("cannot fetch blocks of partition {} from {}: {}", run.partition, short_name(node),
              to_string(done.error()));
    silent += blocks_.restorer().may_come_back(run.partition, node);
  }
  co_return Status();
}

Task<Result<BlockRepair::Report>> BlockRepair::catch_up(PartitionId partition, TimePoint deadline,
                                                        TimePoint since) {
  const std::optional<Turns<PartitionId>::Turn> turn = co_await turns_.take(partition, deadline);
  if (!turn)
    co_return fail(ErrorCode::kTimeout, "another task is already fetching the partition's blocks");
  const Replicas replicas = replicas_of(topology_, partition);
  if (!replicas.self_in)
    co_return fail(ErrorCode::kInvalid, "this node is not a replica of the partition");
  if (!replicas.self_keeps_blocks) {
    CO_TRY(std::vector<BlockKey> lost, co_await blocks_.repairs().read_waiting(partition));
    if (!lost.empty() && all_alive(topology_, replicas.others)) {
      WaitingRepairs queue(runtime_, kv_, blocks_, partition);
      CO_TRY_STATUS(co_await queue.give_up_unneeded(std::move(lost)));
      CO_TRY(lost, co_await blocks_.repairs().read_waiting(partition));
    }
    checks_.note_as_arbiter(partition, !lost.empty());
    co_return Report();
  }
  CatchUp run = begin(partition, replicas, deadline);
  CO_TRY_STATUS(co_await hand_over_.verify_if_alone(partition, deadline));
  ++progress_.partitions;
  const bool resumed = places_.contains(partition);
  run.place = take_place(partition, run.epoch);
  // Blocks that no replica can supply are asked for again until their page is done. Without more
  // time, a page with many of them would never be.
  run.deadline = run.deadline + kFruitlessExtension * run.place->fruitless;
  Status done = co_await run_through(run);
  --progress_.partitions;
  run.place->fruitless =
      run.report.blocks_fetched > 0 ? 0 : std::min(run.place->fruitless + 1, kFruitlessMax);
  if (done && resumed &&
      (run.place->began < since || run.place->losses != checks_.losses(partition)))
    co_return fail(ErrorCode::kTimeout, "the blocks must be checked again");
  checks_.note(partition, run.place->losses, run.place->lacking, done);
  if (done.is(ErrorCode::kTimeout)) places_[partition] = std::move(run.place);
  CO_TRY_STATUS(std::move(done));
  const auto has_listed = [&](const NodeId& node) { return run.place->blocks[node].whole; };
  run.report.has_all_lists = std::ranges::all_of(run.others, has_listed);
  co_return run.report;
}

Task<Status> BlockRepair::check_rows(PartitionId partition, std::set<std::string>& places,
                                     TimePoint deadline) {
  const Replicas replicas = replicas_of(topology_, partition);
  if (!replicas.self_keeps_blocks) co_return fail(ErrorCode::kStale, "the layout has changed");
  // As in catch_up(), a step with blocks that no replica can supply must finish eventually.
  CatchUp run = begin(partition, replicas, deadline + kFruitlessExtension * fruitless_[partition]);
  run.place = std::make_unique<Place>();
  // Coding needs every replica, so this one has missed none.
  for (const NodeId& node : run.others) run.place->cut[node].whole = true;
  while (!places.empty()) {
    CO_TRY_STATUS(still(run));
    size_t count = 0;
    auto next_rows = [&] { return NamedBlocks(kv_, partition).at(places, count); };
    CO_TRY(NamedBlocks::Some some, co_await kv_.read(next_rows));
    CO_TRY(const RegisterKey first, key_of(partition, *places.begin()));
    if (first.table == TableId::kBlockRefs) {
      const Duration left = run.deadline - runtime_.clock.now();
      CO_TRY(some, co_await missed_referenced_blocks(runtime_.clock, topology_, blocks_, first));
      // Listing many parts must leave time to fetch some of them.
      if (!some.blocks.empty()) run.deadline = runtime_.clock.after(left);
      count = 1;
    }
    run.report = {};
    Status done = co_await check_named(run, std::move(some), 0);
    const bool is_fruitless = done.is(ErrorCode::kTimeout) && run.report.blocks_fetched == 0;
    fruitless_[partition] = is_fruitless ? std::min(fruitless_[partition] + 1, kFruitlessMax) : 0;
    const bool unfetched = !done && run.report.blocks_fetched < run.report.blocks_missing;
    // An online replica that fails to answer once is no reason to check the whole partition.
    const bool lacking = run.place->lacking && (done || !all_alive(topology_, run.others));
    if ((run.place->lacking || unfetched) && checks_.was_complete(partition))
      checks_.inherit(partition);
    if (!done || lacking) checks_.note(partition, checks_.losses(partition), lacking, done);
    CO_TRY_STATUS(std::move(done));
    while (count-- > 0) places.erase(places.begin());
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

Task<Status> BlockRepair::run_through(CatchUp& run) {
  const PartitionId partition = run.partition;
  CO_TRY(std::vector<BlockKey> waiting, co_await blocks_.repairs().read_waiting(partition));
  WaitingRepairs queue(runtime_, kv_, blocks_, partition);
  size_t silent = 0;
  CO_TRY_STATUS(co_await from_all(run, silent));
  if (blocks_.coverage().is_possible()) {
    CO_TRY_STATUS(co_await complete_cut(run));
  }
  CO_TRY_STATUS(co_await check_all_rows(run, silent));
  auto needs_one = [&] {
    return queue.has_needed(silent > 0, knows_lost_objects && knows_lost_objects());
  };
  CO_TRY(const bool has_needed, co_await kv_.read(needs_one));
  run.place->lacking = run.place->lacking || has_needed;
  if (run.unrestored && lacks({partition, *run.unrestored})) {
    run.place->lacking = true;
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("block {} {} is erasure-coded, and a node that stores one of its "
                               "shards is not responding",
                               run.unrestored->version.hex(), run.unrestored->index));
  }
  auto is_awaited = [&](const NodeId& node) {
    return topology_.layout()->replaced(node) || blocks_.restorer().may_come_back(partition, node);
  };
  if (silent > 0 &&
      std::cmp_equal(silent, std::count_if(run.others.begin(), run.others.end(), is_awaited)))
    co_return fail(ErrorCode::kUnavailable, "no other replica of the partition is responding");
  // The arbiter's list is not enough for a new data node.
  const ReplicaSets sets = replicas_of(topology_, partition).sets;
  const auto has_listed = [&](const NodeId& node) {
    return sets.keeps_blocks_now(node) && run.place->blocks[node].whole;
  };
  if (sets.arbiter && !sets.keeps_blocks_now(topology_.self()) &&
      std::ranges::none_of(run.others, has_listed))
    co_return fail(ErrorCode::kUnavailable, "no data node of the partition is responding");
  if (silent == 0) {
    Status settled = co_await queue.give_up_unneeded(std::move(waiting));
    if (!settled)
      log_debug("cannot cancel unneeded repairs in partition {}: {}", partition,
                to_string(settled.error()));
  }
  co_return Status();
}

Task<Status> BlockRepair::adopt_cut(CatchUp& run, NodeId node, Duration within) {
  if (!blocks_.coverage().column(run.partition)) co_return Status();
  for (Walk& walk = run.place->cut[node]; !walk.whole;) {
    CO_TRY_STATUS(still(run));
    const TimePoint until = std::min(run.deadline, runtime_.clock.after(within));
    CO_TRY(const BlockList list,
           co_await blocks_.transfer().list_at(node, run.partition, walk.after, kListedAtOnce,
                                               until, BlockMessageKind::kListCut));
    CO_TRY_STATUS(co_await blocks_.coverage().adopt(run.partition, list.items));
    if (!list.items.empty()) walk.after = list.items.back().id;
    walk.whole = !list.more || list.items.empty();
  }
  co_return Status();
}

// The stripes that this node knows of by itself: the replica that would list them may be silent.
Task<Status> BlockRepair::complete_cut(CatchUp& run) {
  for (Walk& walk = run.place->own_cut; !walk.whole;) {
    CO_TRY_STATUS(still(run));
    const auto after = walk.after ? std::optional(walk.after->version) : std::nullopt;
    auto next_rows = [&] { return list_coded_rows(kv_, run.partition, after, kCutAtOnce); };
    CO_TRY(const auto rows, co_await kv_.read(next_rows));
    for (const auto& one : rows)
      co_await load_version(blocks_.segments().index(), run.partition, one.first);
    std::vector<Wanted> wanted;
    for (const auto& [version, coded] : rows)
      for (const ErasureCode code : kErasureCodes)
        for (uint32_t i = 0; coded.is_cut() && i < coded.blocks(code); i += data_columns(code))
          want(run.partition, {{version, i}, kBlockBytes}, wanted);
    for (Wanted& one : wanted) one.listed = false;
    CO_TRY_STATUS(co_await fetch_all(run, topology_.self(), std::move(wanted)));
    if (!rows.empty()) walk.after = BlockId{rows.rbegin()->first};
    walk.whole = rows.size() < kCutAtOnce;
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

// After too many failures every stripe is lost. Trying each would take longer than a call may.
Task<void> BlockRepair::leave_out_lost(const CatchUp& run, std::vector<Wanted>& wanted) {
  std::vector<BlockId> ids;
  for (const Wanted& one : wanted)
    if (!one.listed) ids.push_back(one.id);
  if (ids.empty()) co_return;
  const auto lost = co_await blocks_.restorer().lost_of(
      run.partition, std::move(ids),
      std::min(run.deadline, runtime_.clock.after(kQuickAnswerWithin)));
  if (!lost) co_return;
  std::erase_if(wanted, [&](const Wanted& one) {
    return std::binary_search(lost->begin(), lost->end(), one.id);
  });
}

// Errors: kNotFound (nobody has it, or nobody needs it), kUnavailable.
Task<Result<FetchedBlock>> BlockRepair::restore(CatchUp& run, BlockKey key, TimePoint deadline) {
  Result<FetchedBlock> block = co_await blocks_.restorer().obtain(key, deadline);
  if (!block.is(ErrorCode::kUnavailable)) co_return block;
  const bool unneeded = co_await blocks_.restorer().is_given_back(key, deadline);
  if (unneeded)
    co_return fail(ErrorCode::kNotFound,
                   "the block belongs to an object version that has been garbage-collected");
  if (!run.unrestored || !lacks({key.home, *run.unrestored})) run.unrestored = key.id;
  co_return block;
}

// Everything that the node has of the partition and this one lacks.
Task<Status> BlockRepair::from_node(CatchUp& run, NodeId node, Duration within) {
  for (BlockWalk& walk = run.place->blocks[node]; !walk.whole;) {
    CO_TRY_STATUS(still(run));
    Task<Status> step =
        walk.fetches ? fetch_backlog(run, node, walk) : list_some(run, node, walk, within);
    CO_TRY_STATUS(co_await std::move(step));
    walk.whole = walk.listed && !walk.backlog;
  }
  co_return Status();
}

// One page of the node's list. Its blocks are fetched, or join the backlog.
Task<Status> BlockRepair::list_some(CatchUp& run, NodeId node, BlockWalk& walk, Duration within) {
  TimePoint until = std::min(run.deadline, runtime_.clock.after(within));
  CO_TRY(BlockList list, co_await blocks_.transfer().list_at(node, run.partition, walk.after,
                                                             kListedAtOnce, until));
  WorkBudget budget(runtime_, Work::kBlocks, nullptr, kCheckLimits);
  // One scan is far cheaper than a look-up for each block. With coding, a block may need another.
  std::vector<BlockIndex::Listed> own;
  if (!blocks_.coverage().is_possible()) {
    CO_TRY(own, co_await read_places(blocks_.segments().index(), run.partition, walk.after,
                                     list.items.size(), true));
    std::erase_if(own, [](const BlockIndex::Listed& one) { return one.missing; });
  }
  std::vector<Wanted> wanted;
  auto want_listed = [&] {
    wanted.clear();
    for (const BlockList::Item& item : list.items)
      if (!std::ranges::binary_search(own, item.id, {}, &BlockIndex::Listed::id))
        want(run.partition, {item.id, item.bytes}, wanted);
  };
  co_await kv_.load(want_listed);
  for (Wanted& one : wanted) one.exact = one.listed;
  if (list.more) (void)co_await budget.rest();
  std::vector<Wanted> small = take_for_backlog(walk, wanted);
  CO_TRY_STATUS(co_await fetch_all(run, node, std::move(wanted)));
  if (!small.empty()) {
    CO_TRY_STATUS(co_await postpone(run, node, walk, std::move(small), within));
  }
  if (!list.items.empty()) walk.after = list.items.back().id;
  walk.listed = !list.more || list.items.empty();
  if (!walk.backlog) co_return Status();
  const Result<bool> has_room = co_await walk.backlog->make_room();
  walk.fetches = walk.listed || !has_room.value_or(true);
  if (!has_room) abandon_backlog(walk, has_room.error());
  co_return Status();
}

std::vector<BlockRepair::Wanted> BlockRepair::take_for_backlog(const BlockWalk& walk,
                                                               std::vector<Wanted>& wanted) const {
  std::vector<Wanted> small;
  std::ranges::copy_if(wanted, std::back_inserter(small), &Wanted::is_small);
  if (!walk.backlog) {
    if (!walk.may_postpone || small.size() < backlog_from) return {};
    size_t backlogs = 0;
    for (const auto& [partition, place] : places_)
      for (const auto& [source, other] : place->blocks) backlogs += other.backlog ? 1 : 0;
    if (backlogs >= kBacklogsMax) return {};
  }
  std::erase_if(wanted, [](const Wanted& one) { return one.is_small(); });
  return small;
}

// Adds the blocks to the backlog, or fetches them now if the node does not tell their places.
Task<Status> BlockRepair::postpone(CatchUp& run, NodeId node, BlockWalk& walk,
                                   std::vector<Wanted> small, Duration within) {
  std::vector<PlacedBlock> blocks;
  for (const Wanted& one : small)
    blocks.push_back({{run.partition, one.id}, {0, 0, 0, static_cast<uint32_t>(one.bytes)}});
  const TimePoint until = std::min(run.deadline + kLastOnesWithin, runtime_.clock.after(within));
  const auto placed = co_await blocks_.transfer().places_at(node, std::move(blocks), until);
  if (!placed) co_return co_await fetch_all(run, node, std::move(small));
  if (!walk.backlog)
    walk.backlog =
        std::make_unique<PlaceOrder>(runtime_, blocks_.segments().dirs().front(),
                                     fmt::format("refill-{}", run.partition), backlog_limits);
  for (const PlacedBlock& block : *placed) walk.backlog->add(block);
  co_return Status();
}

Task<Status> BlockRepair::fetch_backlog(CatchUp& run, NodeId node, BlockWalk& walk) {
  const Result<std::span<const PlacedBlock>> next = co_await walk.backlog->next();
  if (!next) {
    abandon_backlog(walk, next.error());
  } else if (next->empty()) {
    walk.backlog.reset(), walk.fetches = false;
  } else {
    std::vector<Wanted> wanted;
    co_await kv_.load([&] {
      wanted.clear();
      for (const PlacedBlock& block : *next)
        if (lacks(block.key))
          wanted.push_back({block.key.id, block.place.payload_bytes, true, true, wanted.size()});
    });
    CO_TRY_STATUS(co_await fetch_all(run, node, std::move(wanted)));
    walk.backlog->drop(next->size());
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

// Its blocks are listed again, and fetched in the order of the list.
void BlockRepair::abandon_backlog(BlockWalk& walk, const Error& error) {
  log_warn("cannot sort the blocks to be fetched: {}", to_string(error));
  walk = {};
  walk.may_postpone = false;
}

Task<Status> BlockRepair::fetch_all(CatchUp& run, NodeId node, std::vector<Wanted> wanted) {
  co_await leave_out_lost(run, wanted);
  std::ranges::stable_sort(wanted, {},
                           [](const Wanted& one) { return std::pair(one.rank, one.id); });
  wanted.erase(std::ranges::unique(wanted, {}, &Wanted::id).begin(), wanted.end());
  Batch batch{node};
  // What `node` has can most likely be had from all that are about as near as the nearest.
  batch.sources.assign(run.others.begin(), run.others.begin() + run.near);
  if (!has_node(batch.sources, node)) batch.sources.assign(1, node);
  for (const Wanted& one : wanted) ++batch.open, batch.open_bytes += one.bytes;
  run.report.blocks_missing += batch.open, run.report.bytes_missing += batch.open_bytes;
  progress_.blocks_missing += batch.open, progress_.bytes_missing += batch.open_bytes;
  std::ranges::stable_partition(wanted, &Wanted::is_small);
  std::vector<std::span<const Wanted>> groups;
  for (size_t first = 0, end = 0; first < wanted.size(); first = end) {
    uint64_t bytes = wanted[end++].bytes;
    while (end < wanted.size() && wanted[end].is_small() && end - first < kFetchGroupBlocksMax &&
           bytes + wanted[end].bytes <= kFetchGroupBytesMax)
      bytes += wanted[end++].bytes;
    const std::span<Wanted> group(&wanted[first], end - first);
    std::ranges::sort(group, {}, &Wanted::id);  // as FetchOrder requires
    groups.emplace_back(group);
  }
  auto fetch = [&](size_t i) { return fetch_some(run, batch, groups[i]); };
  const Status done = co_await for_each_at_once(runtime_.loop, groups.size(), kFetchLanes, fetch);
  // What did not come is missing still, but not waited for any more.
  progress_.blocks_missing -= batch.open, progress_.bytes_missing -= batch.open_bytes;
  co_return done;
}

Task<Status> BlockRepair::fetch_some(CatchUp& run, Batch& batch, std::span<const Wanted> some) {
  CO_TRY_STATUS(still(run));
  const Wanted& first = some.front();
  FetchOrder order;
  order.home = run.partition, order.deadline = run.deadline, order.sources = batch.sources;
  std::ranges::rotate(batch.sources, batch.sources.begin() + 1);  // equally idle ones take turns
  for (const Wanted& one : some) order.ids.push_back(one.id);
  order.at_once = first.exact ? kSmallBlocksAtOnce : 1;
  order.copies = blocks_.fetcher().copies_elsewhere(run.partition, !first.listed);
  order.is_needed = [this](const BlockKey& key) { return lacks(key); };
  order.obtain = [&](BlockKey key) { return obtain(run, batch, key, first.listed); };
  const BlockFetcher::Outcomes outcomes = co_await blocks_.fetcher().fetch(std::move(order));
  Status all;
  for (size_t i = 0; i < some.size(); ++i) {
    const Result<bool>& fetched = outcomes[i];
    --batch.open, batch.open_bytes -= some[i].bytes;
    --progress_.blocks_missing, progress_.bytes_missing -= some[i].bytes;
    if (fetched.value_or(false)) {
      ++run.report.blocks_fetched, run.report.bytes_fetched += some[i].bytes;
      ++progress_.blocks_fetched, progress_.bytes_fetched += some[i].bytes;
    }
    // Reclaimed meanwhile, here or there, or bad there: whether it is still wanted the rows say.
    if (fetched || fetched.is(ErrorCode::kNotFound) || fetched.is(ErrorCode::kCorrupt) ||
        (fetched.is(ErrorCode::kStale) && blocks_.segments().index().refused(some[i].id.version)))
      continue;
    if (all) all = std::unexpected<Error>(fetched.error());
  }
  co_return all;
}

Task<Result<FetchedBlock>> BlockRepair::obtain(CatchUp& run, Batch& batch, BlockKey key,
                                               bool listed) {
  BlockFetcher& fetcher = blocks_.fetcher();
  const TimePoint until = run.deadline + kLastOnesWithin;
  const NodeId first = blocks_.coverage().is_cut(key) ? batch.node : fetcher.idlest(batch.sources);
  Result<FetchedBlock> copy = fail(ErrorCode::kNotFound);
  if (listed) copy = co_await fetcher.copy_from(first, key, until);
  if (listed && !copy && first != batch.node) {
    std::erase(batch.sources, first);  // the rest it may lack as well
    copy = co_await fetcher.copy_from(batch.node, key, until);
  }
  const bool not_there = copy.is(ErrorCode::kNotFound) || copy.is(ErrorCode::kCorrupt);
  if (not_there && (!listed || blocks_.coverage().is_possible()))
    copy = co_await restore(run, key, until);
  co_return copy;
}

Task<Status> BlockRepair::check_all_rows(CatchUp& run, size_t silent) {
  NamedBlocks names = run.place->names.value_or(NamedBlocks(kv_, run.partition));
  while (!names.done()) {
    CO_TRY_STATUS(still(run));
    WorkBudget budget(runtime_, Work::kBlocks, nullptr, kCheckLimits);
    CO_TRY(NamedBlocks::Some some, co_await names.read_next());
    const bool is_large = some.blocks.size() + some.bodies.size() >= kCheckedAtOnce;
    CO_TRY_STATUS(co_await check_named(run, std::move(some), silent));
    run.place->names.emplace(names);
    if (is_large) (void)co_await budget.rest();
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

Task<Status> BlockRepair::check_named(CatchUp& run, NamedBlocks::Some some, size_t silent) {
  if (topology_.layout()->level >= kMovedBodiesLevel && !SEEDED_BUG("body-unchecked"))
    some.blocks.insert(some.blocks.end(), some.bodies.begin(), some.bodies.end());
  std::vector<Wanted> wanted;
  for (size_t next = 0; next < some.blocks.size();) {
    const size_t first = next, before = wanted.size();
    const BlockId id = some.blocks[first].id;
    while (next < some.blocks.size() && next - first < kCheckedAtOnce &&
           some.blocks[next].id ==
               BlockId{id.version, static_cast<uint32_t>(id.index + next - first)})
      ++next;
    auto want_named = [&] {
      wanted.resize(before);
      // One seek finds a whole run of blocks.
      if (next - first > 1 && !blocks_.coverage().is_possible() &&
          blocks_.segments().index().has_record({run.partition, id},
                                                static_cast<uint32_t>(next - first)))
        return;
      for (size_t i = first; i < next; ++i)
        want(run.partition, {some.blocks[i].id, some.blocks[i].bytes}, wanted);
    };
    co_await kv_.load(want_named);
    if (wanted.size() <
        (next < some.blocks.size() ? kBlockIdsMax - kCopiesMax * kCheckedAtOnce : 1))
      continue;
    CO_TRY_STATUS(co_await look_everywhere(run, std::move(wanted), silent, some.of_objects));
    wanted.clear();
  }
  co_return Status();
}

// Blocks that rows name and that no list brought.
Task<Status> BlockRepair::look_everywhere(CatchUp& run, std::vector<Wanted> wanted, size_t silent,
                                          bool of_objects) {
  for (const NodeId& node : run.others) {
    if (wanted.empty()) co_return Status();
    // It may have cut them down, and was silent a moment ago.
    if (blocks_.coverage().column(run.partition) && !run.place->cut[node].whole) continue;
    std::vector<BlockId> ids;
    for (const Wanted& one : wanted) ids.push_back(one.id);
    const TimePoint until = runtime_.clock.after(list_timeout(topology_, node));
    auto held = co_await blocks_.transfer().held_at(node, run.partition, std::move(ids), until);
    if (!held) {
      silent += blocks_.restorer().may_come_back(run.partition, node);
      continue;
    }
    std::vector<Wanted> there, left;
    for (size_t i = 0; i < wanted.size(); ++i) {
      wanted[i].listed = is_there((*held)[i]);
      (wanted[i].listed ? there : left).push_back(wanted[i]);
    }
    Status fetched = co_await fetch_all(run, node, there);
    if (!fetched && !silent_error(fetched)) co_return fetched;
    if (!fetched) {
      CO_TRY_STATUS(still(run));
      silent += blocks_.restorer().may_come_back(run.partition, node);
      continue;
    }
    // What is not here now was given back there, or its copy there is bad.
    for (const Wanted& one : there) {
      const BlockKey key{run.partition, one.id};
      if (!of_objects || run.place->lacking || !lacks(key)) continue;
      const bool given_back = co_await blocks_.restorer().is_given_back(key, run.deadline);
      run.place->lacking = !given_back;
    }
    wanted = std::move(left);
  }
  if (!wanted.empty() && silent == 0 && blocks_.coverage().is_possible()) {
    for (Wanted& one : wanted) one.listed = false;
    const Status restored = co_await fetch_all(run, topology_.self(), wanted);
    if (!restored) co_return restored;
  }
  co_await kv_.load([&] {
    for (const Wanted& one : wanted) (void)lacks({run.partition, one.id});
  });
  std::erase_if(wanted, [&](const Wanted& one) { return !lacks({run.partition, one.id}); });
  if (wanted.empty()) co_return Status();
  run.place->lacking = run.place->lacking || of_objects;
  if (silent > 0)
    co_return fail(
        ErrorCode::kUnavailable,
        fmt::format(
            "block {} {} is missing on this node, and a replica that may have it is not responding",
            wanted[0].id.version.hex(), wanted[0].id.index));
  const bool is_news = !checks_.was_lacking(run.partition);  // the resync asks again and again
  for (size_t i = 0; is_news && i < wanted.size() && i < kLostLogged; ++i)
    log_error(
        "block {} {} of partition {} is referenced by metadata but was not found on any replica",
        wanted[i].id.version.hex(), wanted[i].id.index, run.partition);
  for (const Wanted& one : wanted)
    if (blocks_.repairs().on_lost)
      blocks_.repairs().on_lost({run.partition, one.id}, runtime_.clock.wall_now());
  run.report.blocks_lost += wanted.size();
  progress_.blocks_lost += wanted.size();
  co_return Status();
}

}  // namespace covey
