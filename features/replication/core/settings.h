// What no operator sets about links, but a simulation does, to see in minutes what takes days.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "base/async/clock.h"
#include "store/crypt/body_cipher.h"

namespace covey {

struct LinkSettings {
  // A grave stays so long at least. No request of another cluster is that late.
  Duration grave_time = std::chrono::hours(7 * 24);
  Duration tidy_pause = std::chrono::minutes(1);  // between two looks at graves and backups
  // A link with a change that has waited so long sends the last changes first.
  Duration behind_after = std::chrono::seconds(30);
  // Larger bodies go in pieces, of this size at least. That is one block.
  uint64_t piece_bytes = kCipherBlockBytes;
  // For the hours of links. Empty: in the node's time zone.
  std::function<uint32_t(WallTime)> minute_of_day;
};

}  // namespace covey
