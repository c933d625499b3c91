#include "base/os/os_rng.h"

#include <array>
#include <chrono>
#include <set>
#include <thread>

#include "base/core/ids.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a generator that is resumed from a copy of its memory repeats no ID") {
  OsRng original;
  OsRng resumed = original;
  std::set<VersionId> ids;
  for (int i = 0; i < 1000; ++i)
    for (OsRng* rng : {&original, &resumed}) REQUIRE(ids.insert(rng->id<VersionId>()).second);
}

TEST_CASE("bytes that the kernel repeats after a rollback differ all the same") {
  std::set<std::array<unsigned char, 16>> ids;
  for (int i = 0; i < 20; ++i) {
    std::array<unsigned char, 16> repeated{1, 2, 3};
    mix_with_clock(repeated);
    REQUIRE(ids.insert(repeated).second);
    std::this_thread::sleep_for(std::chrono::microseconds(10));
  }
}
