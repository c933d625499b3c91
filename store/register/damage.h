// What a replica that cannot read its own rows says to itself: another one may be the holder.
#pragma once

#include <string_view>

namespace covey {

inline constexpr std::string_view kDamagedPromise = "damaged-promise";  // Error::detail
inline constexpr std::string_view kSlowMetadata = "slow-metadata";      // likewise

}  // namespace covey
