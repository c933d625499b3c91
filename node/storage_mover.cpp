#include "node/storage_mover.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "store/erasure/service.h"
#include "store/sync/purge.h"

namespace covey {

Task<Status> StorageMover::catch_up_rows(PartitionId partition, TimePoint deadline) {
  CO_TRY(RowSyncReport done,
         co_await rows_.catch_up(partition, deadline, &comparisons_[partition]));
  if (done.caught_up()) co_return Status();
  co_return fail(ErrorCode::kUnavailable,
                 fmt::format("compared with {} of {}, {} remaining", done.peers_done,
                             human_count(done.peers, "replica"), human_count(done.left, "record")));
}

Task<Status> StorageMover::settle(PartitionId partition, TimePoint deadline) {
  CO_TRY(SettleReport done, co_await rows_.settle(partition, deadline));
  if (done.done) co_return Status();
  co_return fail(ErrorCode::kUnavailable, fmt::format("waiting for a quorum to confirm {}",
                                                      human_count(done.left, "record")));
}

Task<Status> StorageMover::catch_up_blocks(PartitionId partition, TimePoint deadline) {
  constexpr Duration kSampleLasts = std::chrono::minutes(10);
  const TimePoint now = runtime_.clock.now();
  const uint32_t epoch = topology_.layout()->epoch;
  if (std::exchange(epoch_, epoch) != epoch) epoch_since_ = now;
  // The next layout relies on the blocks that are here already, which the catch-up does not read.
  if (blocks_.estimate(partition) > 0) {
    const TimePoint since = now - std::min(now - epoch_since_, kSampleLasts);
    CO_TRY_STATUS(co_await probe_.confirm(since, deadline));
  }
  CO_TRY(BlockRepair::Report done, co_await blocks_.catch_up(partition, deadline));
  // Lost blocks have been told in the log; nobody has them, so nobody is waited for.
  (void)done;
  co_return Status();
}

Task<Status> StorageMover::catch_up_control(TimePoint deadline) {
  return control_.catch_up(deadline);
}

Task<Status> StorageMover::purge_rows(PartitionId partition) {
  Status purged = co_await purge_partition(kv_, partition);
  registers_.replica().purged(partition);
  co_return purged;
}

Task<Status> StorageMover::purge_blocks(PartitionId partition, TimePoint deadline) {
  return blocks_.purge(partition, deadline);
}

bool StorageMover::wants_columns() const { return erasure_.classes().of_any().coded; }

Task<Result<PartitionSizes>> StorageMover::sizes() {
  PartitionSizes sizes;
  for (PartitionId p = 0; p < topology_.layout()->current.partitions(); ++p) {
    Usage all;
    const auto usage = co_await registers_.acceptor().usage().read(p);
    if (usage)
      for (const auto& [bucket, held] : *usage) all += held;
    auto bytes = static_cast<uint64_t>(all.compressed_bytes());
    // Coded objects take only a column here.
    const auto state = topology_.layout();
    if (state->current.has_columns())
      bytes /= data_columns(state->current.copies == kCopiesMax ? ErasureCode::kWide
                                                                : ErasureCode::kNarrow);
    // Small objects have no blocks, and blocks of uploads no object yet.
    const uint64_t blocks = blocks_.estimate(p);
    const ErasureFigures coded = erasure_.figures(p);
    const bool has_wide =
        state->has_extra_copies() && erasure_.coverage().may_use(p, ErasureCode::kWide);
    sizes.push_back({.bytes = std::max(blocks, bytes),
                     .block_bytes = blocks,
                     .objects = static_cast<uint64_t>(all.objects),
                     .coded_bytes = coded.coded_bytes,
                     .column_bytes = coded.column_bytes,
                     .unpaired_bytes = coded.unpaired_bytes,
                     .has_wide_stripes = has_wide ? 1U : 0U});
  }
  co_return sizes;
}

}  // namespace covey
