#include "store/block/segment_store.h"

#include "store/block/segment_recovery.h"

namespace covey {

SegmentStore::SegmentStore(SegmentOptions options, Runtime runtime, Kv& kv)
    : options_(std::move(options)),
      runtime_(runtime),
      kv_(kv),
      files_(runtime.disk, options_.dirs),
      index_(kv, files_),
      damaged_(runtime, scope_, kv, files_, index_),
      reader_(files_, index_, damaged_),
      tiers_(options_, runtime, scope_, kv, files_, index_),
      compaction_(runtime.disk, kv, files_, index_, damaged_, reader_, tiers_),
      eviction_(options_, runtime, kv, files_, tiers_, compaction_) {}

Task<Status> SegmentStore::open(std::function<void(BlockKey)> recovered) {
  SegmentRecovery recovery(runtime_, kv_, files_, index_, damaged_, tiers_, options_.segment_bytes,
                           std::move(recovered));
  co_return co_await recovery.run();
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

uint64_t SegmentStore::slow_bytes() const {
  uint64_t sum = 0;
  if (!tiers_.has_slow()) return sum;
  for (const auto& [id, segment] : files_.all())
    if (tier_of(segment.dir) == Tier::kSlow)
      sum += segment.used - std::min(segment.used, segment.dead);
  return sum;
}

Task<Result<uint64_t>> SegmentStore::set_deleted_aside() {
  bool any = false;
  for (size_t dir = 0; dir < options_.dirs.size(); ++dir) {
    std::function<bool(uint64_t)> active = [this](uint64_t id) { return tiers_.is_active(id); };
    CO_TRY(bool found, co_await files_.find_deleted(dir, std::move(active)));
    any |= found;
  }
  if (!any) co_return 0;
  auto is_lost = [this](const BlockPlace& place) {
    const Segment* segment = files_.find(place.segment);
    return segment && segment->deleted;
  };
  co_return co_await damaged_.set_lost_aside(std::move(is_lost));
}

}  // namespace covey
