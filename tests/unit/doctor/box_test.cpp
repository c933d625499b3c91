#include "doctor/box.h"

#include <sys/timex.h>

#include "base/core/limits.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

Finding clock_of(int state) {
  Findings findings;
  Notes notes("clock", findings);
  judge_clock(state, notes);
  REQUIRE(findings.size() == 1);
  return findings[0];
}

TEST_CASE("a clock is kept right only if the kernel says so") {
  EXPECT(clock_of(TIME_OK).verdict == Finding::Verdict::kFine);
  EXPECT(clock_of(TIME_INS).verdict == Finding::Verdict::kFine);  // a leap second comes
  EXPECT(clock_of(TIME_ERROR).what.starts_with("not synchronized"));
  Finding refused = clock_of(-1);
  EXPECT(refused.verdict == Finding::Verdict::kWarning);
  EXPECT(refused.what.starts_with("cannot determine"));
}

TEST_CASE("memory_cap is judged by what the process may use") {
  const auto judged = [](Resources own, uint64_t cap_bytes) {
    Config config;
    config.memory_cap_bytes = cap_bytes;
    Findings findings;
    Notes notes("memory", findings);
    judge_memory(own, config, notes);
    return findings.at(0);
  };
  EXPECT(judged({.memory_bytes = 512 * kMiB}, 256 * kMiB).verdict == Finding::Verdict::kFine);
  EXPECT(judged({.memory_bytes = 256 * kMiB}, 256 * kMiB).mend.starts_with("lower `memory_cap`"));
  EXPECT(judged({.memory_bytes = 8 * kGiB, .address_bytes = kGiB}, kGiB).mend.starts_with("lower"));
  EXPECT(judged({.memory_bytes = 100 * kMiB}, 64 * kMiB).mend ==
         "provide at least 128 MiB of memory for Covey");
}

}  // namespace
}  // namespace covey
