#include "store/sync/hand_over.h"

#include <algorithm>
#include <span>

#include "base/async/work_budget.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/block/block_loads.h"
#include "store/crypt/body_cipher.h"
#include "store/meta/body_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kHandedAtOnce = 1024;
constexpr Duration kHeldAnswerWithin = std::chrono::seconds(10);
constexpr size_t kVerifiedAtOnce = 8;  // each is read, perhaps from a slow card
constexpr size_t kSampledPerBatch = 4;
constexpr Duration kArbiterLookEvery = std::chrono::seconds(5);
// Of one partition in one pass. It ends a pass soon enough for a node that stops.
constexpr Duration kArbiterStep = std::chrono::seconds(10);

// A data node that has become an arbiter keeps the small bodies that it had moved.
Task<Status> restore_rows(SegmentStore& segments, PartitionId home,
                          std::vector<BlockIndex::Listed> blocks) {
  for (const BlockIndex::Listed& one : blocks) {
    if (one.id.index != 0 || one.bytes > kInlineBytesMax + kCipherTagBytes) continue;
    const auto record = co_await segments.read_record({home, one.id});
    if (record.is(ErrorCode::kNotFound)) continue;
    if (!record) co_return std::unexpected<Error>(record.error());
    if (!record->first.owner.bucket.is_zero()) continue;
    WriteBatch batch;
    batch.put(body_row_key(home, one.id.version), std::string(record->second.view()));
    CO_TRY_STATUS(co_await segments.index().kv().write(std::move(batch)));
  }
  co_return Status();
}

}  // namespace

// A copy that went bad is good enough for whoever asks whether it is here, until somebody reads it.
// When all others let go of theirs that would be too late, so this node reads all of its own while
// they still have them; what is bad is set aside, and fetched with what is missing.
Task<Status> HandOver::verify_if_alone(PartitionId partition, TimePoint deadline) {
  const Replicas at = replicas_of(topology_, partition);
  if (!at.sets.changes() || at.sets.next != std::vector<NodeId>(1, topology_.self()))
    co_return Status();
  std::erase_if(verified_, [&](const auto& one) { return one.second.epoch != at.epoch; });
  Verified so_far = verified_[partition];
  so_far.epoch = at.epoch;
  if (!so_far.whole && !so_far.last) {  // a file that is open can be read after it has gone
    CO_TRY_STATUS(co_await outcome_of(blocks_.segments().watch().look()));
  }
  WorkBudget budget(runtime_, Work::kBlocks);
  while (!so_far.whole) {
    CO_TRY(std::vector<BlockIndex::Listed> found,
           co_await read_places(blocks_.segments().index(), partition, so_far.last, kHandedAtOnce));
    for (const BlockIndex::Listed& one : found) {
      if (topology_.layout()->epoch != at.epoch)
        co_return fail(ErrorCode::kStale,
                       "the layout has changed; the partition must be checked again");
      if (runtime_.clock.now() >= deadline)
        co_return fail(ErrorCode::kTimeout, "timed out before all blocks were verified");
      budget.begin();
      auto record = co_await blocks_.segments().read_record({partition, one.id});
      if (record.is(ErrorCode::kIo) || record.is(ErrorCode::kOverloaded))
        co_return std::unexpected<Error>(std::move(record).error());
      so_far.last = one.id;
      verified_[partition] = so_far;
      CO_TRY_STATUS(co_await budget.rest());
    }
    so_far.whole = found.size() < kHandedAtOnce;
    verified_[partition] = so_far;
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

// Who must have a block before this node drops it. While a data node is replaced, every write needs
// the arbiter. It would fill up if it waited for the node that is gone.
std::vector<NodeId> HandOver::takers(const Replicas& at) const {
  std::vector<NodeId> nodes = at.sets.data_nodes();
  if (SEEDED_BUG("arbiter-one-yes") && at.self_in) nodes.resize(1);
  if (at.sets.next_arbiter != topology_.self()) return nodes;
  const auto state = topology_.layout();
  std::erase_if(nodes, [&](const NodeId& node) {
    return !has_node(at.sets.next, node) && state->has_departed(node) && !topology_.alive(node);
  });
  return nodes;
}

Job HandOver::arbiter_job() {
  Job job;
  job.name = "arbiter";
  job.pass = [this](Scope& scope) { return empty_arbiter(scope); };
  job.pause = every(kArbiterLookEvery);
  job.due = [this] { return topology_.layout()->is_arbiter(topology_.self()); };
  job.progress = [this] {
    JobProgress progress;
    if (arbiter_bytes_ > 0)
      progress.doing = human_size(arbiter_bytes_) + " of blocks waiting to move to the data nodes";
    return progress;
  };
  return job;
}

Task<Status> HandOver::empty_arbiter(Scope& scope) {
  uint64_t left = 0;
  const uint32_t partitions = topology_.layout()->current.partitions();
  for (PartitionId p = 0; p < partitions && !scope.stop_requested(); ++p) {
    if (blocks_.segments().index().bytes_of(p) == 0) continue;
    const Replicas at = replicas_of(topology_, p);
    // One that leaves hands its blocks over when the next layout has begun.
    const auto& arbiter = at.sets.next.empty() ? at.sets.arbiter : at.sets.next_arbiter;
    if (at.self_keeps_blocks || arbiter != topology_.self()) continue;
    // Until then nothing can be dropped, and the debts bring the copies.
    if (all_alive(topology_, takers(at))) {
      const Status done = co_await purge(p, runtime_.clock.after(kArbiterStep));
      if (!done)
        log_debug("cannot transfer the blocks of partition {}: {}", p, to_string(done.error()));
    }
    left += blocks_.segments().index().bytes_of(p);
  }
  arbiter_bytes_ = left;
  co_return Status();
}

// Who does not answer, or takes no block, keeps this node from dropping anything, but not the
// others from getting what they lack: it may be all that is left of it.
Task<Status> HandOver::purge(PartitionId partition, TimePoint deadline) {
  const Replicas at = replicas_of(topology_, partition);
  if (at.self_keeps_blocks)
    co_return fail(ErrorCode::kInvalid, "this node is a replica of the partition");
  std::vector<NodeId> replicas = takers(at);
  // Beside an arbiter only two copies remain, so both are read first.
  const bool verified = at.sets.has_arbiter();
  const size_t at_once = verified ? kVerifiedAtOnce : kHandedAtOnce;
  Status all;
  std::optional<BlockId> after;
  for (bool more = true; more;) {
    CO_TRY(std::vector<BlockIndex::Listed> found,
           co_await read_places(blocks_.segments().index(), partition, after, at_once));
    more = found.size() == at_once;
    if (found.empty() || replicas.empty()) break;
    if (verified && runtime_.clock.now() >= deadline)
      co_return fail(ErrorCode::kTimeout, "timed out before all blocks were transferred");
    after = found.back().id;
    std::vector<BlockId> ids;
    std::vector<BlockKey> keys;
    for (const BlockIndex::Listed& one : found) {
      ids.push_back(one.id);
      keys.push_back({partition, one.id});
    }
    for (size_t i = replicas.size(); i-- > 0 && !SEEDED_BUG("layout-purge-unasked");) {
      // After a failure nothing is dropped in this pass, so nothing has to be read.
      Task<Status> giving = !all       ? give(partition, ids, replicas[i], deadline)
                            : verified ? give_verified(partition, ids, replicas[i])
                                       : give_sampled(partition, ids, replicas[i], deadline);
      Status given = co_await std::move(giving);
      if (given) continue;
      all = std::move(given);
      replicas.erase(replicas.begin() + static_cast<ptrdiff_t>(i));  // not in this pass again
    }
    if (all && at.self_in) {
      CO_TRY_STATUS(co_await restore_rows(blocks_.segments(), partition, found));
    }
    if (topology_.layout()->epoch != at.epoch)
      co_return fail(ErrorCode::kStale,
                     "the layout has changed; the partition must be checked again");
    if (!all) continue;
    CO_TRY_STATUS(co_await blocks_.segments().forget(std::move(keys)));
  }
  if (all && !at.self_in) all = co_await check_missing(partition, at, deadline);
  co_return all;
}

// Those of the blocks that a node with these holdings still needs from this one. It can never
// become covered for a stripe that has lost a block, so there it is enough that it has the block
// itself.
Task<std::vector<BlockId>> HandOver::still_needed(PartitionId partition, std::vector<BlockId> ids,
                                                  std::vector<Holding> held) {
  std::vector<BlockId> needed;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (is_covered(held[i])) continue;
    if (held[i] == Holding::kUncovered && !SEEDED_BUG("forms-lost-stripe-kept")) {
      const BlockKey key{partition, ids[i]};
      co_await load_block(blocks_.segments().index(), key);
      const auto lost = co_await blocks_.restorer().lost_of(
          partition, blocks_.coverage().stripe_data(key), runtime_.clock.after(kHeldAnswerWithin));
      if (lost && !lost->empty()) continue;
    }
    needed.push_back(ids[i]);
  }
  co_return needed;
}

// A folder that has failed or is not mounted may hold the only copy of a block. An operator who
// replaces the folder accepts that loss.
Task<Status> HandOver::check_missing(PartitionId partition, Replicas at, TimePoint deadline) {
  const SegmentWatch& watch = blocks_.segments().watch();
  if (watch.missing_dirs().empty() && watch.failed_dirs().empty()) co_return Status();
  std::erase_if(missing_checked_, [&](const auto& one) { return one.second.epoch != at.epoch; });
  const std::vector<NodeId> nodes = takers(at);
  do {
    CO_TRY(const std::vector<BlockIndex::Listed> found,
           co_await read_places(blocks_.segments().index(), partition,
                                missing_checked_[partition].last, kHandedAtOnce, true));
    if (found.empty()) co_return Status();
    std::vector<BlockId> ids;
    for (const BlockIndex::Listed& one : found) ids.push_back(one.id);
    for (const NodeId& node : nodes) {
      const TimePoint until = runtime_.clock.after(kHeldAnswerWithin);
      CO_TRY(const std::vector<Holding> held,
             co_await blocks_.transfer().held_at(node, partition, ids, until));
      if (!std::ranges::all_of(held, is_covered))
        co_return fail(ErrorCode::kUnavailable,
                       "a replica needs a block that is in a missing or failed data directory on "
                       "this node; mount or replace that disk, then restart this node");
    }
    missing_checked_[partition] = {at.epoch, ids.back()};
  } while (runtime_.clock.now() < deadline);
  co_return fail(ErrorCode::kTimeout, "timed out before all blocks were transferred");
}

// As give(), and the node reads a few of the blocks. If one is bad, it has to read all of them.
Task<Status> HandOver::give_sampled(PartitionId partition, std::vector<BlockId> ids, NodeId node,
                                    TimePoint deadline) {
  CO_TRY_STATUS(co_await give(partition, ids, node, deadline));
  if (topology_.layout()->level < kRolesLevel) co_return Status();
  std::vector<BlockId> sample;
  const size_t count = std::min(ids.size(), kSampledPerBatch);
  for (size_t i = 0; i < count; ++i) sample.push_back(ids[i * ids.size() / count]);
  CO_TRY(const std::vector<Holding> held,
         co_await blocks_.transfer().verified_at(node, partition, sample,
                                                 runtime_.clock.after(kHeldAnswerWithin)));
  sample = co_await still_needed(partition, std::move(sample), held);
  if (sample.empty()) co_return Status();
  for (size_t first = 0; first < ids.size(); first += kVerifiedAtOnce) {
    const auto some = std::span(ids).subspan(first, std::min(kVerifiedAtOnce, ids.size() - first));
    std::vector<BlockId> batch(some.begin(), some.end());
    CO_TRY_STATUS(co_await give_verified(partition, std::move(batch), node));
  }
  co_return Status();
}

// As give(). That a block was brought is no proof: the node may have refused it for a while.
Task<Status> HandOver::give_verified(PartitionId partition, std::vector<BlockId> ids, NodeId node) {
  for (const bool brings : {true, false}) {
    CO_TRY(const std::vector<Holding> held,
           co_await blocks_.transfer().verified_at(node, partition, ids,
                                                   runtime_.clock.after(kHeldAnswerWithin)));
    ids = co_await still_needed(partition, std::move(ids), held);
    if (ids.empty()) co_return Status();
    if (brings) (void)co_await give(partition, ids, node, runtime_.clock.after(kArbiterStep));
  }
  co_return fail(ErrorCode::kUnavailable,
                 "a data node does not have an intact copy of a block yet");
}

// The node is covered for the blocks when it completes.
Task<Status> HandOver::give(PartitionId partition, std::vector<BlockId> ids, NodeId node,
                            TimePoint deadline) {
  TimePoint until = std::min(deadline, runtime_.clock.after(kHeldAnswerWithin));
  auto asked = co_await blocks_.transfer().held_at(node, partition, ids, until);
  if (!asked)
    co_return fail(ErrorCode::kUnavailable,
                   "a replica is not responding: " + asked.error().message);
  ids = co_await still_needed(partition, std::move(ids), std::move(*asked));
  Status all;
  for (const BlockId& id : ids) {
    if (runtime_.clock.now() >= deadline)
      co_return fail(ErrorCode::kUnavailable, "timed out before all blocks were transferred");
    BlockKey key{partition, id};
    Status brought = co_await blocks_.transfer().bring(key, node);
    // Dropped here meanwhile, or found bad and set aside: there is nothing to hand over any more.
    // That the other one answered 'corrupt' says nothing of the copy here.
    if (brought || !blocks_.segments().index().has(key)) continue;
    all = fail(ErrorCode::kUnavailable,
               "cannot send a block to a replica: " + brought.error().message);
    // It may need the next block to become covered for this one.
    if (!brought.is(ErrorCode::kConflict)) break;
  }
  co_return all;
}

}  // namespace covey
