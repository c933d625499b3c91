// The hours and the state of a link, as operators read them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/admin.api.h"

namespace covey {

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
