// The zone at the end of a time in ISO 8601.
#pragma once

#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>

namespace covey {

// "Z", "+01", "-0530" or "+05:30", in milliseconds east of UTC.
inline std::optional<int64_t> parse_utc_offset(std::string zone) {
  if (zone == "Z") return 0;
  if (!zone.starts_with('+') && !zone.starts_with('-')) return std::nullopt;
  if (zone.find_first_not_of("0123456789", 1) == zone.npos) {
    if (zone.size() == 3) zone += "00";
    if (zone.size() == 5) zone.insert(3, 1, ':');
  }
  int hours = 0, minutes = 0;
  char more = 0;
  if (std::sscanf(zone.c_str() + 1, "%2d:%2d%c", &hours, &minutes, &more) != 2) return std::nullopt;
  return int64_t{hours * 60 + minutes} * (zone[0] == '-' ? -60'000 : 60'000);
}

}  // namespace covey
