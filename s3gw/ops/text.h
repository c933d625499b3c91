// Dates, ETags and encodings of the S3 API, without locale and without allocation where a listing
// writes thousands of them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "base/core/utf8.h"

#include "s3gw/http/header_text.h"

namespace covey {

// "2026-11-21T04:15:06.000Z": whole seconds, as AWS shows them.
std::string iso8601(WallTime time);
std::string iso8601_ms(WallTime time);  // with its milliseconds, for logs
inline constexpr size_t kIso8601Size = 24;
void put_iso8601(char* to, WallTime time);  // REQUIRES: room for kIso8601Size characters
// The three forms of RFC 9110 and ISO 8601; nullopt for anything else.
std::optional<WallTime> parse_date(std::string_view text);

// encoding-type=url: everything but A-Z a-z 0-9 - . _ ~ / as %XX.
void append_url_encoded(std::string& out, std::string_view text);

bool has_control(std::string_view text);  // characters that no header value may have
// `"abc"`, `W/"abc"` or `abc` -> `abc`.
std::string_view unquote_etag(std::string_view etag);

}  // namespace covey
