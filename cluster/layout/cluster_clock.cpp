#include "cluster/layout/cluster_clock.h"

#include <algorithm>
#include <cstdlib>

namespace covey {
namespace {

bool agree(Duration apart, Duration unsure) {
  return std::chrono::abs(apart) <= kClocksAgree + unsure;
}

// How far the time on which a majority of the voters agrees is ahead of this node's own clock.
// Such a majority stands together in the order of the clocks, so the median is one of it.
std::optional<Duration> cluster_ahead(std::vector<ClockSample> all, size_t voters) {
  if (all.empty()) return std::nullopt;
  std::sort(all.begin(), all.end(),
            [](const ClockSample& a, const ClockSample& b) { return a.ahead < b.ahead; });
  const ClockSample& median = all[all.size() / 2];
  const auto agreed = std::count_if(all.begin(), all.end(), [&](const ClockSample& one) {
    return agree(one.ahead - median.ahead, one.unsure + median.unsure);
  });
  if (2 * static_cast<size_t>(agreed) <= voters) return std::nullopt;
  return median.ahead;
}

}  // namespace

bool is_possible_time(WallTime time) {
  using namespace std::chrono;
  const sys_time<milliseconds> point{milliseconds(time.ms)};
  return point >= sys_days(2026y / January / 1) && point < sys_days(2100y / January / 1);
}

WallTime ClusterClock::wall_now() const {
  if (wall_.ms == 0) return own_.wall_now();
  return {wall_.ms + ms_of(own_.now() - at_)};
}

void ClusterClock::go_on_from(WallTime wall) { wall_ = wall, at_ = own_.now(); }

void ClusterClock::compare(std::vector<ClockSample> others, size_t members) {
  const WallTime own = own_.wall_now();
  const bool votes = is_possible_time(own), is_isolated = others.empty() && members > 1;
  members -= std::erase_if(others, [own](const ClockSample& one) {
    return !is_possible_time({own.ms + ms_of(one.ahead)});
  });
  std::vector<ClockSample> all = others;
  if (votes) all.emplace_back();
  // Any time is better than an impossible one, so such a node does not wait for silent members.
  const std::optional<Duration> ahead = cluster_ahead(all, votes ? members : all.size());
  if (ahead) {
    const bool right = agree(*ahead, Duration(0));
    state_ = State();
    if (!right) state_.behind = *ahead;
    return go_on_from(right ? own : WallTime{own.ms + ms_of(*ahead)});
  }
  std::erase_if(others, [](const ClockSample& one) { return agree(one.ahead, one.unsure); });
  state_.apart = std::move(others);
  // A clock that is known to be wrong stays unused until it shows the cluster's time.
  const Duration behind = std::chrono::milliseconds(wall_now().ms - own.ms);
  const bool is_wrong = state_.behind != Duration(0) || (!votes && is_possible_time(wall_now()));
  if (is_wrong && !agree(behind, Duration(0))) {
    state_.behind = behind;
    return;
  }
  state_.behind = Duration(0);
  // A node that has just started learns the time from the first member that it reaches.
  state_.unset = !votes && !is_isolated;
  go_on_from(own);
}

}  // namespace covey
