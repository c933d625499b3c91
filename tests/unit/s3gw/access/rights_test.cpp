#include "s3gw/access/rights.h"

#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("every row is found by its operation, whose first row is what all requests need") {
  for (const Right& row : all_rights()) {
    CAPTURE(row.operation);
    const std::span<const Right> rows = rights_of(row.operation);
    REQUIRE(!rows.empty());
    EXPECT((rows.front().asks == Asks::kAlways || rows.front().asks == Asks::kSigned));
    EXPECT((&row >= rows.data() && &row < rows.data() + rows.size()));
    const bool unnamed = row.asks == Asks::kAlways || row.asks == Asks::kSigned ||
                         row.asks == Asks::kSource || row.asks == Asks::kSourceTags;
    EXPECT(row.name.empty() == unnamed);
  }
  EXPECT(rights_of("NoSuchOperation").empty());
}
