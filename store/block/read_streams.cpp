#include "store/block/read_streams.h"

#include <algorithm>

#include "base/core/limits.h"

namespace covey {
namespace {

constexpr uint64_t kStreamedRecordBytesMax = 128 * kKiB;
// Concurrent requests arrive slightly out of order.
constexpr uint64_t kStreamSlackBytes = 128 * kKiB;
// Two random reads are neighbours too often in a small store.
constexpr uint64_t kStreamReadsMin = 3;
// A hard disk reads this much in the time of one seek.
constexpr uint64_t kStreamAheadBytes = kMiB;

}  // namespace

std::optional<ReadStreams::Range> ReadStreams::follow(const BlockPlace& place) {
  if (place.record_bytes() > kStreamedRecordBytesMax) return std::nullopt;
  const uint64_t start = place.start, end = start + place.record_bytes();
  auto* stream = std::ranges::find_if(streams_, [&](const Stream& one) {
    return one.segment == place.segment && start <= one.end + kStreamSlackBytes &&
           one.end <= end + kStreamSlackBytes;
  });
  if (stream == streams_.end()) {
    stream = std::ranges::min_element(streams_, {}, &Stream::last_read);
    *stream = {.segment = place.segment};
  }
  stream->last_read = ++reads_;
  if (end <= stream->end) return std::nullopt;
  stream->end = end;
  if (++stream->reads < kStreamReadsMin || end <= stream->prefetched_to) return std::nullopt;
  stream->prefetched_to = start + kStreamAheadBytes;
  return Range{start, kStreamAheadBytes};
}

}  // namespace covey
