#include "store/merged/clock.h"

#include "base/core/log.h"
#include "base/core/node_names.h"

namespace covey {

HlcStamp MergedClock::stamp_above(const MergedRow& row) {
  HlcStamp stamp = hlc_.tick(clock_.wall_now());
  const Sibling* top = row.winner();
  // A stamp from the far future moves this key's stamps only, never this node's clock.
  if (top && top->stamp >= stamp) {
    stamp.wall_ms = top->stamp.wall_ms;
    stamp.counter = top->stamp.counter + 1;
  }
  return stamp;
}

void MergedClock::witness(const MergedRow& row) {
  const Sibling* top = row.winner();
  if (!top) return;
  auto ahead = ms_of(kHlcAheadMax);
  if (top->stamp.wall_ms <= clock_.wall_now().ms + ahead) {
    hlc_.witness(top->stamp);
  } else if (ahead_++ == 0) {
    log_warn(
        "received a write from node {} with a timestamp far ahead of the local clock; synchronize "
        "the clocks with NTP",
        node_name(top->stamp.node));
  }
}

}  // namespace covey
