// Bandwidths, hours and the state of a link, as operators write and read them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/admin.api.h"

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
// "22:00-06:00"; empty: all day.
std::string hours_text(const api::RemotePace& pace);

bool has_enabled_rule(const api::LinkProgress& bucket);
// The sums, the oldest change, the oldest error, and some objects that failed.
api::LinkProgress link_total(const std::vector<api::LinkProgress>& buckets);
// "14 min and 3.1 GiB behind, 41 objects failed: ...", for some of a link's buckets.
std::string progress_text(const api::LinkStatus& status,
                          const std::vector<api::LinkProgress>& buckets);
// The same for all of them, with whether the link is paused or outside its hours.
std::string link_text(const api::LinkStatus& status);

}  // namespace covey
