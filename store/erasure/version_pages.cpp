#include "store/erasure/version_pages.h"

#include "store/block/block_loads.h"
#include "store/erasure/plan.h"

namespace covey {
namespace {

constexpr size_t kVersionsPerPage = 65536;  // about 5 MiB; each page reads the heads again
constexpr size_t kVersionRowsPerRead = 1024;

}  // namespace

Task<Result<bool>> VersionPages::next(WantedProfiles& profiles) {
  std::optional<VersionId> last = after_ ? std::optional(after_->version) : std::nullopt;
  CO_TRY(const bool more, co_await next_with_blocks(profiles));
  // A replica may have no block in the stripes of a version, and knows it only by its row.
  for (size_t count = 0; blocks_.coverage().is_possible(); count += kVersionRowsPerRead) {
    auto next_rows = [&] { return list_coded_rows(kv_, home_, last, kVersionRowsPerRead); };
    CO_TRY(const auto rows, co_await kv_.read(next_rows));
    for (const auto& [version, coded] : rows) {
      if (more && version > after_->version) co_return true;
      profiles[version], last = version;
    }
    if (rows.size() < kVersionRowsPerRead) break;
    if (count >= kVersionsPerPage) {
      profiles.erase(profiles.upper_bound(*last), profiles.end());
      after_ = BlockId{*last, UINT32_MAX};
      co_return true;
    }
    co_await loop_.yield();
  }
  co_return more;
}

Task<Result<bool>> VersionPages::next_with_blocks(WantedProfiles& profiles) {
  const SegmentStore& segments = blocks_.segments();
  const bool single_blocks = blocks_.coverage().is_possible() || segments.has_slow_dirs();
  while (profiles.size() < kVersionsPerPage) {
    if (scope_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    CO_TRY(const std::vector<BlockIndex::Listed> some,
           co_await read_places(segments.index(), home_, after_, kVersionRowsPerRead));
    for (const BlockIndex::Listed& one : some)
      if (one.id.index > 0 || (single_blocks && one.bytes >= kSlowBodyBytesMin))
        profiles[one.id.version];
    if (some.size() < kVersionRowsPerRead) co_return false;
    after_ = some.back().id;
    if (profiles.contains(after_->version)) after_->index = UINT32_MAX;
    co_await loop_.yield();
  }
  co_return true;
}

}  // namespace covey
