#include "base/async/cohort.h"

#include "tests/unit/test.h"

#include <string>

#include "base/async/event.h"
#include "base/async/scope.h"

using namespace covey;

namespace {

// One letter for each stage.
Task<void> log_stages(std::string stages, std::string& log) {
  for (const char stage : stages) {
    co_await next_stage();
    log += stage;
  }
}

Task<void> log_stages_after(Event& event, std::string& log) {
  co_await event.wait();
  co_await log_stages("wx", log);
}

Task<void> set_in_next_stage(Event& event) {
  co_await next_stage();
  event.set();
}

}  // namespace

TEST_CASE("cohort: coroutines pass each stage together and in order") {
  Scope scope;
  std::string log;
  {
    const Cohort cohort;
    for (const char* stages : {"abc", "A", "123"}) scope.spawn(log_stages(stages, log));
    EXPECT(log.empty());
  }
  EXPECT(log == "aA1b2c3");
  scope.spawn(log_stages("yz", log));  // without a cohort
  EXPECT(log == "aA1b2c3yz");
}

TEST_CASE("cohort: a full group finishes before the next one starts") {
  Scope scope;
  std::string log;
  {
    const Cohort cohort;
    for (size_t i = 0; i <= kCohortGroupMax; ++i) scope.spawn(log_stages("ab", log));
  }
  EXPECT(log == std::string(kCohortGroupMax, 'a') + std::string(kCohortGroupMax, 'b') + "ab");
}

TEST_CASE("cohort: a coroutine that the last stage wakes is not left behind") {
  Scope scope;
  Event event;
  std::string log;
  {
    const Cohort cohort;
    scope.spawn(log_stages_after(event, log));
    scope.spawn(set_in_next_stage(event));
  }
  EXPECT(log == "wx");
  EXPECT(scope.running() == 0);
}
