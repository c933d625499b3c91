// The sizes and ages that `covey find` accepts: those of the settings, and those of `mc find`.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace covey {

// "4096", "1.5GB", "1k", "2mi". Units are decimal without an "i", except for K, M, G and T alone.
std::optional<uint64_t> parse_find_size(std::string_view text);
// "48h", "1w", "7d10h". A year has 365 days.
std::optional<int64_t> parse_find_age_ms(std::string_view text);

}  // namespace covey
