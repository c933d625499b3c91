#include "store/sync/hand_over.h"

#include <algorithm>

#include "base/async/work_budget.h"
#include "base/core/seeded_bug.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kHandedAtOnce = 1024;
constexpr Duration kHeldAnswerWithin = std::chrono::seconds(10);

}  // namespace

// A copy that went bad is good enough for whoever asks whether it is here, until somebody reads it.
// When all others let go of theirs that would be too late, so this node reads all of its own while
// they still have them; what is bad is set aside, and fetched with what is missing. It rests for as
// long as it reads.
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
  WorkBudget budget(runtime_.clock);
  while (!so_far.whole) {
    CO_TRY(std::vector<BlockIndex::Listed> found,
           blocks_.segments().index().list(partition, so_far.last, kHandedAtOnce));
    for (const BlockIndex::Listed& one : found) {
      if (topology_.layout()->epoch != at.epoch)
        co_return fail(ErrorCode::kStale, "the layout changed: look at the partition again");
      if (runtime_.clock.now() >= deadline)
        co_return fail(ErrorCode::kTimeout, "there was more to read than the time allowed");
      budget.begin();
      auto record = co_await blocks_.segments().read_record({partition, one.id});
      if (record.is(ErrorCode::kIo)) co_return tl::unexpected<Error>(std::move(record).error());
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

// Who does not answer, or takes no block, keeps this node from dropping anything, but not the
// others from getting what they lack: it may be all that is left of it.
Task<Status> HandOver::purge(PartitionId partition, TimePoint deadline) {
  const Replicas at = replicas_of(topology_, partition);
  if (at.self_in) co_return fail(ErrorCode::kInvalid, "this node is a replica of the partition");
  std::vector<NodeId> replicas = at.all;
  Status all;
  std::optional<BlockId> after;
  for (bool more = true; more;) {
    CO_TRY(std::vector<BlockIndex::Listed> found,
           blocks_.segments().index().list(partition, after, kHandedAtOnce));
    more = found.size() == kHandedAtOnce;
    if (found.empty()) break;
    after = found.back().id;
    std::vector<BlockId> ids;
    std::vector<BlockKey> keys;
    for (const BlockIndex::Listed& one : found) {
      ids.push_back(one.id);
      keys.push_back({partition, one.id});
    }
    for (size_t i = replicas.size(); i-- > 0 && !SEEDED_BUG("layout-purge-unasked");) {
      Status given = co_await give(partition, ids, replicas[i], deadline);
      if (given) continue;
      all = std::move(given);
      replicas.erase(replicas.begin() + static_cast<ptrdiff_t>(i));  // not in this pass again
    }
    if (topology_.layout()->epoch != at.epoch)
      co_return fail(ErrorCode::kStale, "the layout changed: look at the partition again");
    if (!all) continue;
    CO_TRY_STATUS(co_await blocks_.segments().forget(std::move(keys)));
  }
  co_return all;
}

// The node is covered for the blocks when it completes.
Task<Status> HandOver::give(PartitionId partition, std::vector<BlockId> ids, NodeId node,
                            TimePoint deadline) {
  TimePoint until = std::min(deadline, runtime_.clock.after(kHeldAnswerWithin));
  auto asked = co_await blocks_.transfer().held_at(node, partition, ids, until);
  if (!asked)
    co_return fail(ErrorCode::kUnavailable, "a replica does not answer: " + asked.error().message);
  const std::vector<Holding> held = std::move(*asked);
  Status all;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (is_covered(held[i])) continue;
    if (runtime_.clock.now() >= deadline)
      co_return fail(ErrorCode::kUnavailable, "there was more to hand over than time allowed");
    BlockKey key{partition, ids[i]};
    Status brought = co_await blocks_.transfer().bring(key, node);
    // Dropped here meanwhile, or found bad and set aside: there is nothing to hand over any more.
    // That the other one answered 'corrupt' says nothing of the copy here.
    if (brought || !blocks_.segments().index().has(key)) continue;
    all = fail(ErrorCode::kUnavailable,
               "a replica does not take a block: " + brought.error().message);
    // It may need the next block to become covered for this one.
    if (!brought.is(ErrorCode::kConflict)) break;
  }
  co_return all;
}

}  // namespace covey
