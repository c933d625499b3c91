#include "store/sync/changed_blocks.h"

#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr size_t kChangedRowsAtOnce = 64;

}  // namespace

bool ChangedBlocks::has_cursor(PartitionId partition) const {
  return log_.contains(partition, cursors_.get(partition, topology_.self())) &&
         repair_.checks().was_complete(partition);
}

Task<Status> ChangedBlocks::catch_up(PartitionId partition, TimePoint deadline, TimePoint since) {
  return has_cursor(partition) ? check_changes(partition, deadline, since)
                               : check_all(partition, deadline, since);
}

Task<Status> ChangedBlocks::check_all(PartitionId partition, TimePoint deadline, TimePoint since) {
  forget(partition), progress_.erase(partition);
  const uint32_t epoch = topology_.layout()->epoch;
  FullCheck check = full_checks_[partition];
  if (check.began < since || check.epoch != epoch) {
    log_.subscribe(partition, topology_.self(), LogPosition());
    full_checks_[partition] = check = {clock_.now(), epoch, log_.end(partition)};
  }
  CO_TRY(const BlockRepair::Report report,
         co_await repair_.catch_up(partition, deadline, check.began));
  // No row here names the blocks of a renamed object. Only the other replicas' lists show them.
  if (report.has_all_lists) cursors_.set(partition, topology_.self(), epoch, check.from);
  full_checks_.erase(partition);
  co_return Status();
}

Task<Status> ChangedBlocks::check_changes(PartitionId partition, TimePoint deadline,
                                          TimePoint since) {
  const NodeId self = topology_.self();
  const uint32_t epoch = topology_.layout()->epoch;
  // A start resumes from the saved cursor, so the entries of a pass are released by the next one.
  if (!progress_.contains(partition))
    log_.subscribe(partition, self, cursors_.get(partition, self));
  Progress at{clock_.now(), log_.end(partition), {{}, cursors_.get(partition, self)}};
  if (auto paused = progress_.extract(partition); paused && paused.mapped().began >= since)
    at = std::move(paused.mapped());
  auto next_page = [&] { return log_.read(partition, at.page.next, at.end, kChangedRowsAtOnce); };
  while (!at.page.places.empty() || at.page.next != at.end) {
    if (at.page.places.empty()) {
      CO_TRY(at.page, co_await kv_.read(next_page));
    }
    if (SEEDED_BUG("changelog-blocks-unchecked")) at.page.places.clear();
    Status checked = co_await repair_.check_rows(partition, at.page.places, deadline);
    if (!checked) {
      progress_[partition] = std::move(at);
      co_return checked;
    }
    cursors_.set(partition, self, epoch, at.page.next);
  }
  if (has_cursor(partition)) repair_.checks().confirm(partition);
  co_return Status();
}

}  // namespace covey
