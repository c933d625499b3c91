// A blocking source of bytes.
#pragma once

#include <functional>
#include <string_view>

#include "base/core/result.h"

namespace covey {

// Returns the next piece, which is valid until the next call. Empty at the end.
using ByteStream = std::function<Result<std::string_view>()>;

inline tl::unexpected<Error> truncated_archive() {
  return fail(ErrorCode::kIncompleteBody, "it ends unexpectedly");
}

}  // namespace covey
