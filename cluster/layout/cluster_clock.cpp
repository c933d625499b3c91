#include "cluster/layout/cluster_clock.h"

#include <algorithm>
#include <cstdlib>

namespace covey {
namespace {

bool agree(Duration apart, Duration unsure) {
  return std::chrono::abs(apart) <= kClocksAgree + unsure;
}

}  // namespace

// A majority that agrees stands together in the order of the clocks, so the median is one of it.
std::optional<Duration> cluster_ahead(const std::vector<ClockSample>& others, size_t members) {
  std::vector<ClockSample> all = others;
  all.emplace_back();
  std::sort(all.begin(), all.end(),
            [](const ClockSample& a, const ClockSample& b) { return a.ahead < b.ahead; });
  const ClockSample& median = all[all.size() / 2];
  const auto agreed = std::count_if(all.begin(), all.end(), [&](const ClockSample& one) {
    return agree(one.ahead - median.ahead, one.unsure + median.unsure);
  });
  if (2 * static_cast<size_t>(agreed) <= members) return std::nullopt;
  return median.ahead;
}

WallTime ClusterClock::wall_now() const {
  if (wall_.ms == 0) return own_.wall_now();
  return {wall_.ms + ms_of(own_.now() - at_)};
}

void ClusterClock::go_on_from(WallTime wall) { wall_ = wall, at_ = own_.now(); }

void ClusterClock::compare(std::vector<ClockSample> others, size_t members) {
  const WallTime own = own_.wall_now();
  const std::optional<Duration> ahead = cluster_ahead(others, members);
  if (ahead) {
    const bool right = agree(*ahead, Duration(0));
    state_ = State();
    if (!right) state_.behind = *ahead;
    return go_on_from(right ? own : WallTime{own.ms + ms_of(*ahead)});
  }
  std::erase_if(others, [](const ClockSample& one) { return agree(one.ahead, one.unsure); });
  state_.apart = std::move(others);
  // A majority has said once that this clock is wrong: that holds until it shows their time.
  const Duration behind = std::chrono::milliseconds(wall_now().ms - own.ms);
  if (state_.behind != Duration(0) && !agree(behind, Duration(0))) {
    state_.behind = behind;
    return;
  }
  state_.behind = Duration(0);
  go_on_from(own);
}

}  // namespace covey
