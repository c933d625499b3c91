#include "store/block/record_walk.h"

#include <algorithm>

namespace covey {
namespace {

constexpr size_t kWalkWindowMin = 16 * kKiB, kWalkWindowMax = 256 * kKiB;

}  // namespace

Task<Result<std::optional<RecordWalk::Record>>> RecordWalk::next() {
  for (; at_ < to_ && at_ + kRecordFixedBytes < file_.size(); at_ += kRecordAlign) {
    const uint64_t head_bytes = std::min<uint64_t>(kRecordHeadBytesMax, file_.size() - at_);
    const uint64_t window_end = window_at_ + window_.size();
    if (at_ + head_bytes > window_end) {
      // Reads grow while they follow each other. After a large record they are small again.
      const size_t bytes = at_ < window_end + kWalkWindowMin ? 2 * window_.size() : 0;
      const size_t window_bytes = std::clamp(bytes, kWalkWindowMin, kWalkWindowMax);
      CO_TRY(window_, co_await (file_.*read_)(at_, window_bytes));
      window_at_ = at_;
      if (window_.size() < head_bytes) break;  // somebody has cut the file
    }
    auto head = decode_record_head(window_.view().substr(at_ - window_at_, head_bytes), segment_);
    if (!head) continue;
    const BlockPlace place{segment_, static_cast<uint32_t>(at_),
                           static_cast<uint32_t>(head->head_bytes()), head->payload_bytes};
    at_ = head->end_of(at_);
    co_return Record{std::move(*head), place};
  }
  co_return std::nullopt;
}

}  // namespace covey
