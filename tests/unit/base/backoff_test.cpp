#include "base/async/backoff.h"

#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

TEST_CASE("backoff: the pause doubles up to its limit, and stays there") {
  const Backoff backoff{300ms, 2s};
  EXPECT(backoff.pause(0) == 300ms);
  EXPECT(backoff.pause(1) == 600ms);
  EXPECT(backoff.pause(2) == 1200ms);
  for (const uint32_t earlier : {3U, 64U, UINT32_MAX}) EXPECT(backoff.pause(earlier) == 2s);
}
