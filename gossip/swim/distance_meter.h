// DistanceMeter: the round trip to a member, as this node announces it. Each change costs gossip
// and may move holders, so the value ignores queues and jitter. Pure.
#pragma once

#include <algorithm>

#include "gossip/swim/config.h"

namespace covey {

class DistanceMeter {
 public:
  // 0: below kDistantRoundTrip, or not known yet.
  Duration value() const { return value_; }
  // The member may be far. Further probes should come soon, because writes are slow until then.
  bool wants_probe() const { return slower_ > 0 && needed_ == kFirstProbes; }

  // One quick probe proves a short line. Slow ones may have met a queue, so a rise needs a run of
  // them, and each rise a longer run.
  void add(Duration probe) {
    if (probe < std::max(kDistantRoundTrip, value_ * 3 / 2)) {
      slower_ = 0;
      if (probe * 3 / 2 < value_) value_ = probe < kDistantRoundTrip ? Duration(0) : probe;
      return;
    }
    shortest_ = slower_ == 0 ? probe : std::min(shortest_, probe);
    if (++slower_ < needed_) return;
    value_ = shortest_;
    slower_ = 0;
    needed_ = std::min(2 * needed_, kProbesMax);
  }

 private:
  static constexpr uint32_t kFirstProbes = 3, kProbesMax = 24;
  Duration value_{0};
  Duration shortest_{0};  // of the run
  uint32_t slower_ = 0, needed_ = kFirstProbes;
};

}  // namespace covey
