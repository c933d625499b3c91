// Dates and times as people type them and as S3 clients print them.
#pragma once

#include <optional>
#include <string_view>

#include "base/async/clock.h"

namespace covey {

// "2026-12-24", "2026-12-24 14:00", "2026-12-24T14:00:05.250Z", "2026-12-24 14:00 +01",
// "[2026-12-24 14:00:05 CET]", "Thu, 24 Dec 2026 14:00:05 GMT". A time without a zone is in this
// machine's zone, or with `utc` in UTC.
std::optional<WallTime> parse_time(std::string_view text, bool utc = false);

// The same, but a whole second stands for its last millisecond. S3 shows times without their
// milliseconds, so the result is never before an object that is listed with this time.
std::optional<WallTime> parse_inclusive_time(std::string_view text);

}  // namespace covey
