#include "base/async/jobs.h"

#include "base/core/log.h"
#include "tests/sim/sim_loop.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct Background {
  ~Background() {
    scope.request_stop();
    loop.run(scope.join());
  }
  // Counts its passes; each takes a second.
  Job counting() {
    Job job;
    job.name = "counting";
    job.pass = [this](Scope& own) { return pass(own); };
    job.pause = every(9s);
    return job;
  }
  Task<Status> pass(Scope& own) {
    ++begun;
    (void)co_await own.sleep(loop, 1s);
    co_return std::exchange(next, Status());
  }
  Task<void> finish() {
    co_await loop.sleep(5s);
    finished = true;
  }

  SimLoop loop;
  Jobs jobs{loop};
  int begun = 0;
  bool finished = false;
  Status next;  // what the pass under way will say
  Scope scope;
};

}  // namespace

TEST_CASE("a job runs at once, then again after each pause") {
  Background b;
  b.jobs.start(b.scope, b.counting());
  EXPECT(b.begun == 1);
  EXPECT(b.jobs.list()[0].running);
  b.loop.run_for(25s);
  EXPECT(b.begun == 3);
  Jobs::View view = b.jobs.list()[0];
  EXPECT(view.name == "counting");
  EXPECT_FALSE(view.running);
  EXPECT(view.passes == 3);
  EXPECT(view.took == 1s);
  EXPECT(view.ended.ms - view.began.ms == 1000);
  EXPECT(view.pause == 9s);
}

TEST_CASE("jobs that began at different times share their beats, and none pauses for longer") {
  Background b;
  std::vector<TimePoint> looks[2];
  for (std::vector<TimePoint>& times : looks) {
    b.loop.run_for(370ms);
    Job job = b.counting();
    job.due = [&b, &times] { return times.push_back(b.loop.now()), false; };
    b.jobs.start(b.scope, std::move(job));
  }
  b.loop.run_for(20s);
  REQUIRE((looks[0].size() == 3 && looks[1].size() == 3));
  EXPECT(looks[0][1] == looks[1][1]);
  EXPECT(looks[0][1] - looks[0][0] < 9s);
  EXPECT(looks[0][2] - looks[0][1] == 9s);
}

TEST_CASE("a job may begin later, and is woken before its time") {
  Background b;
  Job later = b.counting();
  later.first_after = 60s;
  Jobs::Running& running = b.jobs.start(b.scope, std::move(later));
  b.loop.run_for(59s);
  EXPECT(b.begun == 0);
  running.wake();
  EXPECT(b.begun == 1);
  running.wake();  // during a pass: another one follows at once
  b.loop.run_for(1500ms);
  EXPECT(b.begun == 2);
  b.loop.run_for(5s);
  EXPECT(b.begun == 2);
}

TEST_CASE("a job that is not due makes no pass, and is looked at again") {
  Background b;
  bool due = false;
  Job job = b.counting();
  job.due = [&due] { return due; };
  b.jobs.start(b.scope, std::move(job));
  b.loop.run_for(10s);
  EXPECT(b.begun == 0);
  due = true;
  b.loop.run_for(9s);
  EXPECT(b.begun == 1);
}

TEST_CASE("what a pass fails with is told until one goes well") {
  Background b;
  set_log_level("off");
  b.next = fail(ErrorCode::kIo, "the disk is gone");
  b.jobs.start(b.scope, b.counting());
  b.loop.run_for(2s);
  EXPECT(b.jobs.list()[0].error == "the disk is gone");
  b.loop.run_for(10s);
  EXPECT(b.jobs.list()[0].error.empty());
  EXPECT(b.jobs.list()[0].failures == 1);
  EXPECT(b.jobs.list()[0].passes == 2);
}

TEST_CASE("a job ends with its scope, in a pass or between two, and then cleans up") {
  for (Duration when : {Duration(500ms), Duration(3s)}) {
    Background b;
    Job job = b.counting();
    job.finish = [&b] { return b.finish(); };
    b.jobs.start(b.scope, std::move(job));
    b.loop.run_for(when);
    TimePoint stopped = b.loop.now();
    b.scope.request_stop();
    b.loop.run(b.scope.join());
    EXPECT(b.finished);
    EXPECT(b.loop.now() - stopped == 5s);
    EXPECT(b.begun == 1);
  }
}
