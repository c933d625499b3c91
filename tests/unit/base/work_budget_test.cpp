#include "base/async/work_budget.h"

#include "tests/sim/sim_loop.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct Budgeted {
  SimLoop loop;
  Scope scope;
  WorkBudget budget{loop, &scope, {.rest_per_work = 1}};

  // Works for so long, and returns the length of the rest.
  Duration step(Duration work, uint64_t bytes = 0) {
    loop.run_for(work);
    const TimePoint before = loop.now();
    EXPECT(loop.run(budget.rest(bytes)).has_value());
    return loop.now() - before;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Budgeted, "budget: a rest is in proportion to the work, within its limits") {
  budget.limits = {.rest_per_work = 3, .rest_min = 1ms, .rest_max = 2s};
  EXPECT(step(10ms) == 30ms);
  EXPECT(step(1min) == 2s);
  EXPECT(step(0ms) == 1ms);
}

TEST_CASE_FIXTURE(Budgeted, "budget: short rests are added up") {
  budget.limits.gather = 50ms;
  EXPECT(step(30ms) == 0ms);
  EXPECT(step(30ms) == 60ms);
  EXPECT(step(30ms) == 0ms);
}

TEST_CASE_FIXTURE(Budgeted, "budget: the stricter of rate and share holds; idling earns little") {
  budget.limits.bytes_per_second = 1000;
  EXPECT(step(100ms, 1000) == 900ms);
  EXPECT(step(800ms, 1000) == 800ms);
  loop.run_for(1h);
  budget.begin();
  EXPECT(step(0ms, 1000) == 950ms);
}

TEST_CASE_FIXTURE(Budgeted, "budget: closing ends a wait for bandwidth, and a stop ends a rest") {
  const TimePoint began = loop.now();
  budget.limits.bytes_per_second = 1;
  EXPECT(loop.run(budget.take(1000)).has_value());
  loop.schedule(began + 1s, [this] { budget.set_open(false); });
  EXPECT(loop.run(budget.take(1)).is(ErrorCode::kCancelled));
  EXPECT(loop.run(budget.rest_after(0s)).is(ErrorCode::kCancelled));
  budget.set_open(true);
  budget.limits.bytes_per_second = 0;
  EXPECT(loop.run(budget.take(1)).has_value());
  loop.schedule(began + 2s, [this] { scope.request_stop(); });
  EXPECT(loop.run(budget.rest_after(1h)).is(ErrorCode::kCancelled));
  EXPECT(loop.now() - began == 2s);
}

TEST_CASE("disk budget: without clients repair never rests, and routine work yields to it") {
  DiskBudget budget;
  const TimePoint now;
  EXPECT(budget.charge(Work::kScrub, 10ms, now) == 0ms);
  EXPECT(budget.charge(Work::kBlocks, 10ms, now) == 0ms);
  EXPECT(budget.charge(Work::kScrub, 10ms, now) == 40ms);
  EXPECT(budget.charge(Work::kScrub, 10ms, now + 1s) == 0ms);
}

TEST_CASE("disk budget: all kinds of work together leave half of the time to clients") {
  DiskBudget budget;
  const TimePoint now;
  budget.note_client(now);
  EXPECT(budget.charge(Work::kBlocks, 8ms, now) == 8ms);
  EXPECT(budget.charge(Work::kScrub, 8ms, now) == 72ms);   // a tenth
  EXPECT(budget.charge(Work::kBlocks, 8ms, now) == 12ms);  // four tenths
  EXPECT(budget.charge(Work::kBlocks, 8ms, now + kClientsActiveFor) == 0ms);
}
