#include "store/block/eviction.h"

#include "base/core/codec.h"

namespace covey {
namespace {

constexpr int64_t kUseKeptEveryMs = 3'600'000;  // of a segment that is read all the time

}  // namespace

// The times outlast a restart, or the first eviction after it would take segments at random.
Status Eviction::note_reads() {
  const int64_t now_ms = runtime_.clock.wall_now().ms;
  WriteBatch batch;
  for (auto& [id, segment] : files_.all()) {
    if (tiers_.of_dir(segment.dir) == Tier::kSlow || !segment.closed) continue;
    if (segment.used_ms == 0) {
      TRY(const std::optional<KvValue> row, kv_.get(SegmentFiles::use_key(id)));
      if (row) segment.used_ms = static_cast<int64_t>(Reader(row->bytes).u64());
      if (!row && options_.written_ms) segment.used_ms = options_.written_ms(files_.path(id));
    }
    if (!std::exchange(segment.was_read, false) && segment.used_ms != 0) continue;
    const int64_t before_ms = std::exchange(segment.used_ms, now_ms);
    if (before_ms / kUseKeptEveryMs == now_ms / kUseKeptEveryMs) continue;
    std::string value;
    Writer(value).u64(static_cast<uint64_t>(now_ms));
    batch.put(SegmentFiles::use_key(id), std::move(value));
  }
  // A full disk refuses the rows, and needs the eviction most.
  if (!batch.empty()) (void)kv_.write_unlogged(std::move(batch));
  return {};
}

Task<Result<std::vector<bool>>> Eviction::crowded_dirs() {
  std::vector<bool> crowded(options_.dirs.size());
  for (size_t dir = 0; dir < crowded.size(); ++dir) {
    if (tiers_.of_dir(dir) == Tier::kSlow) continue;
    CO_TRY(const DiskSpace space, co_await runtime_.disk.space(options_.dirs[dir]));
    crowded[dir] = space.free_bytes / options_.evict_below_percent < space.total_bytes / 100;
  }
  co_return crowded;
}

Task<Result<bool>> Eviction::evict_one() {
  if (!tiers_.has_slow()) co_return false;
  CO_TRY(const std::vector<bool> crowded, co_await crowded_dirs());
  auto look_ups = [this] {
    for (const auto& [id, segment] : files_.all())
      if (segment.used_ms == 0 && tiers_.of_dir(segment.dir) == Tier::kFast)
        (void)kv_.get(SegmentFiles::use_key(id));
  };
  co_await kv_.load(look_ups);
  CO_TRY_STATUS(note_reads());
  const std::pair<const uint64_t, Segment>* coldest = nullptr;
  for (const auto& one : files_.all()) {
    const Segment& segment = one.second;
    if (!crowded[segment.dir] || !segment.closed || segment.missing || segment.evicted) continue;
    if (!coldest || segment.used_ms < coldest->second.used_ms) coldest = &one;
  }
  if (!coldest) co_return false;
  const uint64_t id = coldest->first;
  Result<bool> moved = co_await compaction_.evict(id);
  if (moved.is(ErrorCode::kNoSpace)) co_return false;  // the slow folders are full, too
  // A segment that cannot be read must not hold up the others.
  if (!moved && files_.contains(id)) files_.at(id).was_read = true;
  co_return moved;
}

}  // namespace covey
