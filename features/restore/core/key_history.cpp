#include "features/restore/core/key_history.h"

#include "store/objects/versions/order.h"

namespace covey {
namespace {

constexpr Duration kHistoryPageWithin = std::chrono::seconds(10);

// Whether the key may have had a version at that moment, although `oldest` is from after it.
bool began_before(const ListedVersion& oldest, WallTime moment) {
  if (oldest.version_id == "null") return true;  // it has overwritten whatever was there
  if (!is_marked(oldest.order)) return oldest.replaced;
  // Orders count on from the time of the key's first version (versions/order.h).
  const auto first_ms = static_cast<int64_t>((oldest.order & ~kOrderOfCovey) >> kOrderMarkBits);
  const bool is_first = first_ms >= oldest.object.modified.ms;
  // What the first one has replaced is from before the bucket had versions, and has no date.
  return is_first ? oldest.replaced : first_ms <= moment.ms;
}

}  // namespace

PastState state_at(const KeyHistory& history, WallTime moment) {
  const ListedVersion& past = history.past;
  if (past.object.modified > moment)
    return began_before(past, moment) ? PastState::kLost : PastState::kAbsent;
  // A later version had replaced it by then, and that one is not listed.
  if (!past.latest && past.noncurrent.ms != 0 && past.noncurrent <= moment) return PastState::kLost;
  return past.deletion ? PastState::kAbsent : PastState::kObject;
}

Task<Result<HistoryPage>> read_histories(ObjectStore& store, Clock& clock, HistoryQuery query) {
  HistoryPage page;
  ListVersionsRequest request{query.bucket, query.prefix, {}, query.after, {}, query.versions};
  auto is_complete = [&query](const KeyHistory& one) {
    return one.past.object.modified <= query.moment;
  };
  for (;;) {
    CO_TRY(ListVersionsResult listed,
           co_await store.list_versions(request, clock.after(kHistoryPageWithin)));
    for (ListedVersion& one : listed.versions) {
      if (page.keys.empty() || page.keys.back().key() != one.object.key)
        page.keys.push_back({one, one});
      else if (!is_complete(page.keys.back()))
        page.keys.back().past = std::move(one);
    }
    page.more = listed.truncated;
    if (!page.more || is_complete(page.keys.back())) co_return page;
    if (page.keys.size() > 1) {
      page.keys.pop_back();  // the next page begins with it
      co_return page;
    }
    request.key_marker = std::move(listed.next_key);
    request.version_marker = std::move(listed.next_version);
  }
}

}  // namespace covey
