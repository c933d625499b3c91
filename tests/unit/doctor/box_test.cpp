#include "doctor/box.h"

#include <sys/timex.h>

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
  EXPECT(clock_of(TIME_ERROR).what.starts_with("no time service sets it"));
  Finding refused = clock_of(-1);
  EXPECT(refused.verdict == Finding::Verdict::kWarning);
  EXPECT(refused.what.starts_with("not known"));
}

}  // namespace
}  // namespace covey
