// Backoff: the pauses between the tries of something that keeps failing.
#pragma once

#include <algorithm>

#include "base/async/clock.h"

namespace covey {

struct Backoff {
  Duration min, max;

  // The first pause is `min`. Each of the `earlier` pauses in a row doubles it, up to `max`.
  constexpr Duration pause(uint32_t earlier) const {
    Duration doubled = min;
    for (; earlier > 0 && doubled < max; --earlier) doubled *= 2;
    return std::min(doubled, max);
  }
};

}  // namespace covey
