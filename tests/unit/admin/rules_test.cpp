#include "admin/rules.h"

#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("rules in words") {
  LifecycleRule rule;
  rule.id = "logs";
  rule.enabled = true;
  rule.expire_days = 30;
  EXPECT(in_words(rule) == "logs: objects are deleted after 30 days");
  rule.enabled = false;
  rule.filter.prefix = "2026/";
  rule.filter.tags = {{"tmp", "yes"}};
  rule.filter.larger_than = 1024;
  rule.expire_days.reset();
  rule.expire_date = WallTime{1'893'456'000'000};
  rule.expire_past_days = 1;
  rule.keep_past = 5;
  rule.transitions.push_back({"STANDARD_IA", 3, {}, 0});
  rule.abort_uploads_days = 7;
  EXPECT(in_words(rule) ==
         "logs, for names that begin with 2026/ and the tag tmp=yes and more than 1.0 KiB: objects "
         "become STANDARD_IA after 3 days; objects are deleted from 2030-01-01 on; past versions "
         "are deleted after 1 day, but the newest 5; unfinished uploads are aborted after 7 days "
         "(switched off)");
  LifecycleRule markers;
  markers.id = "m", markers.enabled = true, markers.expire_lone_markers = true;
  EXPECT(in_words(markers) == "m: delete markers go when nothing is behind them");
  markers.expire_lone_markers = false;
  EXPECT(in_words(markers) == "m: nothing is done");
}

TEST_CASE("what a bucket keeps, in words") {
  BucketState bucket;
  EXPECT(versions_in_words(bucket).empty());
  auto set = [&bucket](const char* name, const char* value) {
    bucket.settings[name] = value;
    parse_settings(bucket);
    return versions_in_words(bucket);
  };
  EXPECT(set("versioning", "Enabled") == "keeps versions");
  EXPECT(set("versioning", "Suspended") == "keeps the versions that it has, and makes no new ones");
  EXPECT(set("object-lock", "Enabled") == "keeps versions, which can be locked");
  EXPECT(set("object-lock", "Enabled GOVERNANCE 1 days") ==
         "keeps versions; new ones are locked for 1 day (GOVERNANCE)");
  EXPECT(set("object-lock", "Enabled COMPLIANCE 2 years") ==
         "keeps versions; new ones are locked for 2 years (COMPLIANCE)");
  EXPECT(set("object-lock", "who knows") ==
         "keeps versions; new ones are locked for 1 year (GOVERNANCE)");
}
