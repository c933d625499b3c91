#include "config/memory_cap.h"

#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("an unset memory_cap shrinks with the memory and the addresses") {
  EXPECT(usual_memory_cap({.memory_bytes = 16 * kGiB}) == 256 * kMiB);
  EXPECT(usual_memory_cap({.memory_bytes = 256'000'000}) == 122 * kMiB);
  EXPECT(usual_memory_cap({.memory_bytes = 100 * kMiB}) == 64 * kMiB);
  EXPECT(usual_memory_cap({.memory_bytes = 16 * kGiB, .address_bytes = 768 * kMiB}) == 192 * kMiB);
}
