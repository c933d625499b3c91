#include "base/async/disk_budget.h"

#include <algorithm>

namespace covey {
namespace {

// A step that hung must not slow other work for long after it.
constexpr Duration kWorkActiveMax = std::chrono::seconds(10);

bool is_urgent(Work work) { return work < Work::kScrub; }
int weight_of(Work work) { return is_urgent(work) ? 4 : 1; }

}  // namespace

Duration DiskBudget::charge(Work work, Duration worked, TimePoint now) {
  const auto own = static_cast<size_t>(work);
  int weights = 0;
  for (size_t i = 0; i < active_until_.size(); ++i)
    if (i == own || now < active_until_[i]) weights += weight_of(static_cast<Work>(i));
  if (has_clients(now))
    weights *= 2;
  else if (is_urgent(work))
    weights = weight_of(work);
  const Duration cycle = worked * weights / weight_of(work);
  active_until_[own] = std::max(active_until_[own], now + std::min(2 * cycle, kWorkActiveMax));
  return cycle - worked;
}

}  // namespace covey
