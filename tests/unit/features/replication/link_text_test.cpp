#include "features/replication/cli/link_text.h"

#include "config/config.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a bandwidth has bits or bytes in its unit") {
  EXPECT(parse_bandwidth("20Mbit") == 2'500'000);
  EXPECT(parse_bandwidth("512kbit/s") == 64'000);
  EXPECT(parse_bandwidth("2MB") == 2'000'000);
  EXPECT(parse_bandwidth("1.5MiB") == 3 << 19);
  EXPECT(parse_bandwidth("unlimited") == 0);
  for (const char* wrong : {"20", "20M", "20Mb", "Mbit", "-1MB", "1bit", "0MB", "1e30MB", ""})
    EXPECT_FALSE(parse_bandwidth(wrong).has_value());
}

TEST_CASE("hours are two different times of the day") {
  EXPECT(parse_hours("22:00-6:30")->from_minute == 22 * 60);
  EXPECT(parse_hours("22:00-6:30")->until_minute == 6 * 60 + 30);
  EXPECT(parse_hours("18:00-24:00")->until_minute == 0);
  for (const char* wrong : {"22-6", "22:00", "24:01-06:00", "1:60-2:00", "06:00-06:00", ":00-1:00"})
    EXPECT_FALSE(parse_hours(wrong).has_value());
}

TEST_CASE("a link's state is one sentence") {
  api::LinkStatus link{.buckets_known = true, .now_ms = 1000000};
  link.link.pace = {.from_minute = 1320, .until_minute = 360};
  link.buckets = {{.rules = {{.enabled = true}}}, {}};
  EXPECT(link_text(link) == "up to date");
  REQUIRE(api::read_json(R"([
    {"waiting": 2, "waiting_bytes": 1073741824, "oldest_ms": 900000},
    {"waiting": 5, "waiting_bytes": 536870912, "oldest_ms": 160000, "failed": 41,
     "some_failed": [{"error": "no\u001broom"}]}])",
                         link.buckets)
              .has_value());
  EXPECT(link_text(link) == "14 min and 1.5 GiB behind (7 changes), 41 objects failed: no?room");
  REQUIRE(api::read_json(R"([{"walking": 1, "walked": 9, "error": "refused",
    "failing_since_ms": 820000}])",
                         link.buckets)
              .has_value());
  link.link.outside_hours = true;
  EXPECT(link_text(link) ==
         "outside scheduled hours (22:00-06:00), scanning existing objects (9 so far); unable to "
         "send for 3 min: refused");
  link.link.paused = true;
  EXPECT(link_text(link).starts_with("paused, scanning"));
}
