// What no operator sets about imports, but a simulation does.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "base/async/clock.h"
#include "base/core/limits.h"

namespace covey {

struct ImportSettings {
  // A switch waits until the old store has told of no change for so long. A store that tells
  // nothing is listed after this time, so that the requests under way there have ended.
  Duration quiet = std::chrono::seconds(2);
  Duration switch_within = std::chrono::seconds(60);
  Duration hold = std::chrono::seconds(20);  // a request waits so long for a switch
  // The least pause between two listings of everything, and between two looks for far bodies.
  Duration pass_pause = std::chrono::seconds(30);
  // A reader waits until a body up to this size is here. A larger one is passed on, and fetched in
  // the background.
  uint64_t awaited_bytes = 8 * kMiB;
  // For the hours. Empty: in the node's time zone.
  std::function<uint32_t(WallTime)> minute_of_day;
};

}  // namespace covey
