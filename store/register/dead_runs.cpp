#include "store/register/dead_runs.h"

#include <utility>

namespace covey {

static size_t bytes_of(const DeadRun& run) {
  constexpr size_t kOverheadBytes = 224;  // the tree's node, and the allocator's headers
  return kOverheadBytes + run.first.size() + 2 * run.last.size();
}

void DeadRuns::remember(DeadRun run) {
  forget(run.first, run.last);
  if (bytes_ + bytes_of(run) > kDeadRunsBytesMax) clear();
  bytes_ += bytes_of(run);
  std::string last = run.last;
  by_last_.emplace(std::move(last), std::move(run));
}

const DeadRun* DeadRuns::from(std::string_view store_key) const {
  auto at = by_last_.lower_bound(store_key);
  if (at != by_last_.end() && at->second.first < store_key) ++at;
  return at == by_last_.end() ? nullptr : &at->second;
}

void DeadRuns::forget(std::string_view first, std::string_view last) {
  auto at = by_last_.lower_bound(first);
  while (at != by_last_.end() && at->second.first <= last) {
    bytes_ -= bytes_of(at->second);
    at = by_last_.erase(at);
  }
}

}  // namespace covey
