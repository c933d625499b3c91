#include "features/import/cli/import_text.h"
#include "tests/unit/test.h"

using namespace covey;

template <class Message>
static Message import_message(std::string_view json) {
  Message message;
  EXPECT(api::read_json(json, message).has_value());
  return message;
}

TEST_CASE("an import is at 100 % only when every body is here") {
  auto import = import_message<api::ImportState>(
      R"({"phase": "open", "counted": true, "bytes": 1024, "far_bytes": 256,
                               "far_versions": 1, "seconds_left": 600})");
  EXPECT(import_text(import) ==
         "the buckets are accepting requests; 75% of the data copied (768 B of 1.0 KiB), about 10 "
         "min left");
  EXPECT(import_next(import) == "covey import status --wait");
  import.progress->far_bytes = 0u;
  EXPECT(import_text(import).find("99%") != std::string::npos);
  import.progress->far_versions = 0u;
  EXPECT(import_text(import) == "the buckets are accepting requests; all data has been copied");
  EXPECT(import_next(import) == "run `covey import check`, then `covey import finish`");
  import.progress->counted = false;
  EXPECT_FALSE(has_all_bodies(import));
}

TEST_CASE("a command stops waiting for a request that a delayed start has replaced") {
  const api::ImportAttempt request{"a1", 2};
  auto import = import_message<api::ImportState>(
      R"({"phase": "following", "id": "a1", "attempt": 2, "answered": 1})");
  EXPECT_FALSE(is_replaced(request, import));
  import.progress->attempt = 3u;
  EXPECT(is_replaced(request, import));
  import.progress->attempt = 0u;
  EXPECT(is_replaced(request, import));
  import.progress->answered = 2u;
  EXPECT_FALSE(is_replaced(request, import));
}

TEST_CASE("names from the old store do not steer the terminal") {
  const auto import =
      import_message<api::ImportState>(R"({"phase": "following", "error": "\u001b[2J", "failed": 3,
      "some_failed": [{"bucket": "b", "key": "\u001b[2J", "error": "damaged"}]})");
  const std::string details = import_details(import);
  EXPECT(details.find("Keys that failed to import: 3\n  b/?[2J: damaged\n  and 2 more\n") !=
         std::string::npos);
  const auto survey = import_message<api::ImportSurvey>(
      R"({"buckets": [{"name": "\u001b[2J"}], "notes": ["\u001b[2J"],
                                     "owner": "\u001b[2J"})");
  EXPECT((details + survey_text(survey)).find('\x1b') == std::string::npos);
}

TEST_CASE("the survey says when it has not counted all, and when the data does not fit") {
  const std::string text = survey_text(import_message<api::ImportSurvey>(
      R"({"buckets": [], "versions": 7, "exact": false, "fits": false, "room_bytes": 5})"));
  EXPECT(text.find("more than 7 versions") != std::string::npos);
  EXPECT(text.find("! Not enough free space: only 5 B is available.") != std::string::npos);
}
