// Requests to the admin API may have any body, or none.
#include "report/json.h"

#include "tests/unit/test.h"

namespace covey {

TEST_CASE("what JSON does not have is empty, whatever it is") {
  for (const char* body : {"", "no JSON", "null", "[1]", "7", "\"next\"", "{}"}) {
    CAPTURE(body);
    const Json json = parse_json(body);
    EXPECT(text_of(json, "next").empty());
    EXPECT(number_of(json, "next", 7) == 7);
    EXPECT(!flag_of(json, "next"));
    EXPECT(part_of(json, "next").is_null());
  }
  EXPECT(text_of(part_of(parse_json(R"({"next": {"bucket": "photos"}})"), "next"), "bucket") ==
         "photos");
}

}  // namespace covey
