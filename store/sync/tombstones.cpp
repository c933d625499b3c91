#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/sync/tombstones.h"

namespace covey {

// Advances the walk, and returns the tombstones that it passed. At the end, `behind` is empty.
Task<Result<std::vector<CommitNotice>>> TombstoneCollector::next_page(PartitionId partition,
                                                                      Walk& walk) {
  std::vector<CommitNotice> found;
  const size_t step = std::min(kSyncWalkRows, own_.sizes.page_rows);
  auto next_marks = [&] { return own_.marks(partition, walk.behind, {}, step); };
  for (size_t rows = 0; rows < own_.sizes.page_rows && found.size() + step <= kSyncPlacesMax;
       rows += step) {
    CO_TRY(const OwnRows::Marks marks, co_await own_.read(next_marks));
    for (const RowMark& mark : marks.rows) {
      if (is_fence(mark.place)) continue;
      walk.highest = std::max(walk.highest, mark.rank);
      walk.found = walk.found || mark.tombstone;
      if (!mark.tombstone || !mark.committed || walk.horizon < mark.rank) continue;
      CO_TRY(RegisterKey key, key_of(partition, mark.place));
      found.push_back({std::move(key), mark.rank});
    }
    walk.behind = marks.cut ? marks.rows.back().place : "";
    if (!marks.cut) break;
    co_await loop_.yield();
  }
  co_return found;
}

Task<Result<size_t>> TombstoneCollector::collect(PartitionId partition, TimePoint deadline) {
  CO_TRY(Replicas at, peers_.place(partition));
  Walk walk = walks_[partition];
  if (walk.behind.empty()) {
    const uint64_t changes = registers_.replica().changes(partition);
    if (walk.idle && walk.changes == changes) co_return size_t{0};
    // A rank that the previous walk saw has had that long to reach every replica.
    walk.horizon = std::exchange(walk.highest, Rank());
    walk.changes = changes, walk.found = false;
  }
  size_t dropped = 0;
  while (true) {
    CO_TRY(std::vector<CommitNotice> found, co_await next_page(partition, walk));
    CO_TRY(std::vector<CommitNotice> proven,
           co_await prove(at, std::move(found), peers_.step(kNoDeadline)));
    if (!proven.empty()) {
      // Refused if the layout has changed since the proof.
      CO_TRY(size_t now,
             co_await registers_.replica().collect(partition, at.epoch, std::move(proven)));
      dropped += now, collected_ += now;
    }
    walk.idle = !walk.found;
    walks_[partition] = walk;
    if (walk.behind.empty()) co_return dropped;
    if (peers_.over(deadline))
      co_return fail(ErrorCode::kTimeout, "tombstone collection has not finished yet");
  }
}

// Those of the tombstones that every other replica has, or has dropped. Errors: kUnavailable (one
// does not answer, or not under this epoch: nothing is proven).
Task<Result<std::vector<CommitNotice>>> TombstoneCollector::prove(
    Replicas at, std::vector<CommitNotice> tombstones, TimePoint deadline) {
  if (SEEDED_BUG("sync-tombstone-unproven")) co_return tombstones;
  for (const NodeId& node : at.others) {
    if (tombstones.empty()) break;
    SyncRequest request;
    request.verb = SyncVerb::kProve;
    request.epoch = at.epoch;
    request.partition = tombstones.front().key.partition;
    for (const CommitNotice& one : tombstones) request.places.push_back(place_of(one.key));
    const auto answer = co_await peers_.ask(node, std::move(request), deadline);
    if (!answer) co_return fail(ErrorCode::kUnavailable, answer.error().message);
    const SyncReply& reply = *answer;
    std::map<std::string_view, Rank> there;
    for (const RowMark& mark : reply.marks) there[mark.place] = mark.rank;
    std::vector<CommitNotice> proven;
    for (CommitNotice& one : tombstones) {
      auto row = there.find(place_of(one.key));
      const Rank& has = row == there.end() ? reply.floor : row->second;
      if (has >= one.rank) proven.push_back(std::move(one));
    }
    tombstones = std::move(proven);
  }
  co_return tombstones;
}

}  // namespace covey
