#include "store/block/index_summary.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <vector>

namespace covey {

uint64_t segments_digest(const SegmentFiles& files) {
  uint64_t digest = 0;
  for (const auto& [id, segment] : files.all()) {
    const std::array<uint64_t, 5> facts{id, segment.end, std::min(segment.end, segment.file_bytes),
                                        segment.used, segment.dead};
    digest += XXH3_64bits(facts.data(), sizeof facts);
  }
  return digest;
}

Task<Status> store_segment_counts(Kv& kv, const SegmentFiles& files) {
  std::vector<uint64_t> ids;
  ids.reserve(files.all().size());
  for (const auto& [id, segment] : files.all()) ids.push_back(id);
  std::ranges::sort(ids);  // so that each page is read once
  for (const uint64_t id : ids) {
    WriteBatch batch;
    files.remember(batch, id);
    const WriteBatch::Op& row = batch.ops().front();
    CO_TRY(const std::optional<KvValue> stored, co_await kv.read([&] { return kv.get(row.key); }));
    if (stored && stored->bytes == row.value) continue;
    CO_TRY_STATUS(co_await kv.write_bulk(std::move(batch)));
  }
  co_return Status();
}

}  // namespace covey
