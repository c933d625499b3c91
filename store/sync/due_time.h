// When a scan of all metadata is due. It is stored, because a node that restarts every day would
// otherwise repeat a weekly scan every day.
#pragma once

#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "store/meta/kv.h"

namespace covey {

// If the row is refused or lost, the scan comes early.
void save_due_time(Kv& kv, Clock& clock, std::string_view scan, Duration after);
// Zero if the scan is due, or no time is stored. At most `limit`, because the clock may have been
// wrong. The services outlive the task.
Task<Duration> time_until_due(Kv& kv, Clock& clock, std::string scan, Duration limit);

}  // namespace covey
