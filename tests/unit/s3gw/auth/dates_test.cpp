// The dates of signatures and headers agree with the C library's.
#include <array>
#include <ctime>

#include "s3gw/auth/sigv4.h"
#include "s3gw/http/response.h"
#include "tests/unit/test.h"

TEST_CASE("dates are formatted and parsed as the C library does it") {
  constexpr std::time_t kYear9999 = 253'370'764'800, kStep = 9'999'991;
  REQUIRE(covey::http_date({100'000'000'000'000'000}) == "Sat, 07 Nov 3170843 09:46:40 GMT");
  for (std::time_t second = -kStep; second < kYear9999; second += kStep) {
    std::tm utc{};
    gmtime_r(&second, &utc);
    std::array<char, 40> text{};
    REQUIRE(std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &utc) > 0);
    REQUIRE(covey::http_date({second * 1000}) == std::string(text.data()));
    REQUIRE(std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &utc) > 0);
    REQUIRE(covey::sigv4::parse_stamp(text.data()).value_or(covey::WallTime{1}).ms ==
            second * 1000);
  }
}
