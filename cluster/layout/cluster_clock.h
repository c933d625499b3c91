// ClusterClock: this node's wall clock, as long as it agrees with the others'; else theirs.
//
// Nodes ask each other for the time every few seconds (HealthWatch::look()). What a majority of the
// members agrees on is the cluster's time. A node that is off by more than kClocksAgree then
// answers by it: signatures, Last-Modified and expiry are judged as on any other node. Where no
// majority agrees, as between two nodes, each keeps its own. A clock that shows an impossible time
// has no vote: machines without a battery all start in 1970, and agree with each other.
//
// Between two comparisons time goes on by the monotonic clock, so a wall clock that jumps is
// noticed before it does harm. Loop thread only.
#pragma once

#include <optional>
#include <vector>

#include "base/async/clock.h"
#include "base/core/ids.h"

namespace covey {

inline constexpr Duration kClocksAgree = std::chrono::seconds(5);

// What another node's own wall clock shows beyond this node's own.
struct ClockSample {
  NodeId node;
  Duration ahead{0};
  Duration unsure{0};  // half of the round trip
};

// Whether this program can be running at that time: in the years 2026 to 2099.
bool is_possible_time(WallTime time);

class ClusterClock final : public Clock {
 public:
  // `own` outlives it.
  explicit ClusterClock(Clock& own) : own_(own) {}

  TimePoint now() const override { return own_.now(); }
  WallTime wall_now() const override;
  TimePoint since_boot() const override { return own_.since_boot(); }
  TimerId schedule(TimePoint at, std::function<void()> fn) override {
    return own_.schedule(at, std::move(fn));
  }
  void cancel(TimerId timer) override { own_.cancel(timer); }

  // What this box's own clock shows: what others are told.
  WallTime own_wall() const { return own_.wall_now(); }
  // `members`: how many nodes the layout has, this one included.
  void compare(std::vector<ClockSample> others, size_t members);

  struct State {
    Duration behind{0};              // own clock against the cluster's time; zero: it is right
    std::vector<ClockSample> apart;  // nobody knows who is right: those that differ from this node
    bool unset = false;              // this node goes by an impossible time
  };
  const State& state() const { return state_; }

 private:
  void go_on_from(WallTime wall);

  Clock& own_;
  State state_;
  WallTime wall_;  // at at_; 0: not compared yet
  TimePoint at_;
};

}  // namespace covey
