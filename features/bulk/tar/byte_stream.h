// A blocking source of bytes.
#pragma once

#include <functional>
#include <string_view>

#include "base/core/limits.h"
#include "base/core/result.h"

namespace covey {

// Returns the next piece, which is valid until the next call. Empty at the end.
using ByteStream = std::function<Result<std::string_view>()>;

inline std::unexpected<Error> truncated_archive() {
  return fail(ErrorCode::kIncompleteBody, "unexpected end of archive");
}

// Reads `piece` and the rest of `source`, which must all be zeros, and returns their number. tar
// pads an archive to a whole record, and bsdtar also does so after compressing it.
inline Result<uint64_t> read_padding(std::string_view piece, const ByteStream& source) {
  constexpr uint64_t kPaddingBytesMax = 16 * kMiB;
  uint64_t bytes = 0;
  while (!piece.empty()) {
    bytes += piece.size();
    if (piece.find_first_not_of('\0') != std::string_view::npos || bytes > kPaddingBytesMax)
      return fail(ErrorCode::kInvalid, "unexpected data after the end-of-archive marker");
    TRY(piece, source());
  }
  return bytes;
}

}  // namespace covey
