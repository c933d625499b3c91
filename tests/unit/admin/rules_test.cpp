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
         "logs, for prefix 2026/ and tag tmp=yes and size over 1.0 KiB: objects transition to "
         "STANDARD_IA after 3 days; objects are deleted starting on 2030-01-01; noncurrent "
         "versions are deleted after 1 day, except for the newest 5; incomplete multipart uploads "
         "are aborted after 7 days (disabled)");
  LifecycleRule markers;
  markers.id = "m", markers.enabled = true, markers.expire_lone_markers = true;
  EXPECT(in_words(markers) == "m: expired delete markers are removed");
  markers.expire_lone_markers = false;
  EXPECT(in_words(markers) == "m: no actions");
}

TEST_CASE("what a bucket keeps, in words") {
  BucketState bucket;
  EXPECT(versions_in_words(bucket).empty());
  auto set = [&bucket](const char* name, const char* value) {
    bucket.settings[name] = value;
    parse_settings(bucket);
    return versions_in_words(bucket);
  };
  EXPECT(set("versioning", "Enabled") == "versioning is enabled");
  EXPECT(set("versioning", "Suspended") ==
         "versioning is suspended; existing versions are retained");
  EXPECT(set("object-lock", "Enabled") == "versioning and object lock are enabled");
  EXPECT(set("object-lock", "Enabled GOVERNANCE 1 days") ==
         "versioning is enabled; new versions are locked for 1 day (GOVERNANCE)");
  EXPECT(set("object-lock", "Enabled COMPLIANCE 2 years") ==
         "versioning is enabled; new versions are locked for 2 years (COMPLIANCE)");
  EXPECT(set("object-lock", "who knows") ==
         "versioning is enabled; new versions are locked for 1 year (GOVERNANCE)");
}
