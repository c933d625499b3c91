// Times in options, cluster files and S3 requests. An accepted time survives printing and parsing.
// sources: config/times.cpp s3gw/ops/text.cpp
#include "config/times.h"
#include "s3gw/ops/text.h"
#include "tests/fuzz/input.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace covey;
  const std::string_view text = text_of(data, size);
  (void)parse_date(text);
  const auto first = parse_time(text), last = parse_inclusive_time(text);
  CHECK(first.has_value() == last.has_value());
  CHECK(!first || last->ms == first->ms || last->ms == first->ms + 999);
  if (const auto time = parse_time(text, true)) {
    CHECK(parse_time(iso8601_ms(*time)) == time);
    CHECK(parse_date(iso8601(*time)) == WallTime{time->ms / 1000 * 1000});
  }
  return 0;
}
