// What the headers of an old store's answer say of an object. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "proto/rows.pb.h"
#include "remote/s3_client.h"

namespace covey {

// OldObject::row, with the tags only if the answer has them. `etag`: as it was listed.
// Errors: kInvalid (a lock that cannot be understood).
Result<rows::HeadRow> row_of_old_headers(const S3Reply& reply, std::string_view etag, bool minio);

struct SentRange {
  uint64_t first = 0, bytes = 0;
};
// Of Content-Range; nothing if there is none.
std::optional<SentRange> sent_range(const S3Reply& reply);

}  // namespace covey
