#include "admin/last_hour.h"

#include "tests/unit/test.h"

#include "logs/recent_errors.h"

namespace covey {

TEST_CASE("requests count for their minute, and leave after an hour") {
  auto minute = [](int64_t n) { return WallTime{n * 60'000}; };
  LastHour hour;
  hour.sample({5, 1, 0}, minute(1000));
  hour.sample({7, 1, 0}, minute(1000));
  hour.sample({10, 1, 2}, minute(1059));
  const auto shown = hour.until(minute(1059));
  EXPECT(shown.requests.size() == 60);
  EXPECT(shown.requests[0] == 7);
  EXPECT(shown.denied[0] == 1);
  EXPECT(shown.requests[59] == 3);
  EXPECT(shown.failed[59] == 2);
  EXPECT(hour.until(minute(1060)).requests[0] == 0);
}

TEST_CASE("recent errors are grouped, limited, and leave after an hour") {
  auto minute = [](int n) { return TimePoint() + std::chrono::minutes(n); };
  RecentErrors errors;
  RequestRecord record;
  record.error = "AccessDenied";
  for (int n = 0; n < 90; ++n) {
    record.key = std::to_string(n);
    errors.add(record, minute(n));
  }
  REQUIRE(errors.list(minute(89)).size() == 1);
  EXPECT(errors.list(minute(89))[0].count == 60);
  EXPECT(errors.list(minute(89))[0].key == "89");
  EXPECT(errors.list(minute(149)).size() == 0);
  for (int n = 0; n < 100; ++n) {
    record.bucket = std::to_string(n);
    errors.add(record, minute(90));
  }
  EXPECT(errors.list(minute(90)).size() == RecentErrors::kGroupsMax);
  EXPECT(errors.list(minute(90))[0].bucket == "99");
}

}  // namespace covey
