// The beat: periodic work ends its pauses at whole seconds of the monotonic clock. So all of it
// shares one wake-up of the thread, and an idle processor can sleep in between.
#pragma once

#include "base/async/clock.h"

namespace covey {

inline constexpr Duration kBeat = std::chrono::seconds(1);

// When a pause that begins now ends. A pause of whole beats ends at a beat, up to one beat early.
// Any other pause keeps its length.
inline TimePoint on_beat(TimePoint now, Duration pause) {
  // A timer that fires a little early must not get the same beat again.
  constexpr Duration kEarlyMax = std::chrono::milliseconds(1);
  if (pause < kBeat || pause % kBeat != Duration::zero()) return now + pause;
  const TimePoint end = now + pause + kEarlyMax;
  return end - Duration(end.ns) % kBeat;
}

}  // namespace covey
