// Bandwidths, hours and the state of a link, as operators write and read them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "report/json.h"

namespace covey {

// "20Mbit", "2MB", "1.5MiB/s", in bytes a second; "unlimited" is 0. A number needs its unit, since
// lines are sold in bits and files are counted in bytes.
std::optional<uint64_t> parse_bandwidth(std::string_view text);
std::string bandwidth_text(uint64_t bytes_per_second);

struct LinkHours {
  uint32_t from_minute = 0, until_minute = 0;  // equal: all day
};
// "22:00-06:00", "all".
std::optional<LinkHours> parse_hours(std::string_view text);

// All below take one link of GET /v1/links.

// "22:00-06:00"; empty: all day.
std::string hours_text(const Json& link);
// Of one of its "buckets".
bool has_enabled_rule(const Json& bucket);
// The sum of a field over its buckets.
uint64_t link_total(const Json& link, const char* field);
// "14 min and 3.1 GiB behind, 41 objects failed: ...", for some of its buckets.
std::string progress_text(const Json& link, const Json& buckets);
// The same for all of them, with whether the link is paused or outside its hours.
std::string link_text(const Json& link);

}  // namespace covey
