#include "store/block/segment_store.h"

#include "store/block/segment_recovery.h"

namespace covey {

SegmentStore::SegmentStore(SegmentOptions options, Runtime runtime, Kv& kv)
    : options_(std::move(options)),
      runtime_(runtime),
      kv_(kv),
      files_(runtime.disk, options_.dirs, options_.open_files_max),
      index_(kv, files_, options_.boot),
      damaged_(runtime, scope_, kv, files_, index_),
      reader_(options_, files_, index_, damaged_),
      tiers_(options_, runtime, scope_, kv, files_, index_),
      watch_(options_, runtime, files_, damaged_, tiers_),
      sampler_(options_, options_.sample_rng ? *options_.sample_rng : runtime.rng, files_, index_,
               reader_, watch_),
      compaction_(runtime.disk, kv, files_, index_, damaged_, reader_, tiers_),
      eviction_(options_, runtime, kv, files_, tiers_, compaction_) {}

Task<Status> SegmentStore::open(std::function<void(BlockKey)> recovered) {
  SegmentRecovery recovery(options_, runtime_, kv_, files_, index_, tiers_, std::move(recovered));
  CO_TRY(const bool matches_checkpoint, co_await recovery.run());
  if (matches_checkpoint) {
    index_.sum_counts();
  } else {
    CO_TRY_STATUS(co_await outcome_of(damaged_.report_missing()));
  }
  watch_.begin(matches_checkpoint);
  co_return Status();
}

Task<void> SegmentStore::close() {
  tiers_.close();
  scope_.request_stop();
  co_await scope_.join();
  files_.close_all();
  tiers_.release();
}

Task<Status> SegmentStore::relocate(BlockKey key, Tier to) {
  CO_TRY(auto record, co_await reader_.read_record(key));
  co_return co_await tiers_.move(to, key, std::move(record.first.owner), std::move(record.second),
                                 MovedBy::kOther);
}

std::vector<uint64_t> SegmentStore::bytes_by_dir() const {
  std::vector<uint64_t> bytes(dirs().size());
  for (const auto& [id, segment] : files_.all())
    bytes[segment.dir] += segment.used - std::min(segment.used, segment.dead);
  return bytes;
}

uint64_t SegmentStore::slow_bytes() const {
  if (!tiers_.has_slow()) return 0;
  const std::vector<uint64_t> bytes = bytes_by_dir();
  uint64_t sum = 0;
  for (const size_t dir : options_.slow_dirs) sum += bytes[dir];
  return sum;
}

}  // namespace covey
