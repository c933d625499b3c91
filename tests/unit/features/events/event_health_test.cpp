#include "features/events/admin/event_health.h"
#include "admin/problem_messages.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr WallTime kEventsNow{1797547007000};

int64_t seconds_before_now(int64_t seconds) { return kEventsNow.ms - 1000 * seconds; }

EventFigures one_target(const char* name = "kitchen") {
  EventFigures figures{{}, 0, 1000};
  figures.targets.resize(1);
  figures.targets[0].report.set_name(name);
  return figures;
}

std::string event_kinds(const EventFigures& figures) {
  std::string kinds;
  for (const Problem& problem : event_problems("pi1", figures, kEventsNow))
    kinds += problem.kind + " ";
  return kinds;
}

}  // namespace

TEST_CASE("a target is behind after five minutes, and a queue after an hour") {
  EventFigures figures = one_target();
  auto& [report, queue] = figures.targets[0];
  EXPECT(event_kinds(figures).empty());
  report.set_oldest_ms(seconds_before_now(300));
  EXPECT(event_kinds(figures).empty());
  report.set_oldest_ms(seconds_before_now(301));
  EXPECT(event_kinds(figures) == "target-behind ");
  queue = true;
  EXPECT(event_kinds(figures).empty());
  report.set_oldest_ms(seconds_before_now(3601));
  EXPECT(event_kinds(figures) == "target-behind ");
}

TEST_CASE("a target that has failed for a minute is shown once, with its error as plain text") {
  EventFigures figures = one_target();
  rows::TargetReport& report = figures.targets[0].report;
  report.set_error("503\x1b[2J");
  report.set_failing_since_ms(seconds_before_now(60));
  EXPECT(event_kinds(figures).empty());
  report.set_failing_since_ms(seconds_before_now(61));
  report.set_oldest_ms(seconds_before_now(1000));
  REQUIRE(event_kinds(figures) == "target-failing ");
  EXPECT(event_problems("pi1", figures, kEventsNow)[0].what ==
         "event target kitchen is not accepting events from node pi1: 503 [2J");
}

TEST_CASE("events that wait for a removed target are a problem with a way out") {
  EventFigures figures;
  rows::TargetReport& report = figures.removed.emplace_back();
  report.set_name("gone"), report.set_error("the bucket photos names a target that was removed");
  report.set_failing_since_ms(seconds_before_now(61));
  REQUIRE(event_kinds(figures) == "target-failing ");
  EXPECT(event_problems("pi1", figures, kEventsNow)[0].next.at(0).ends_with("target add gone"));
}

TEST_CASE("no problem of events makes the cluster unhealthy, or refuses requests") {
  EventFigures figures = one_target();
  figures.backlog_bytes = 800;
  EXPECT(event_kinds(figures).empty());
  figures.backlog_bytes = 801;
  rows::TargetReport& report = figures.targets[0].report;
  report.set_oldest_ms(1), report.set_refused(1), report.set_given_up(1), report.set_dropped(1);
  EXPECT(event_kinds(figures) ==
         "target-behind events-refused events-given-up events-dropped event-backlog ");
  for (const Problem& problem : event_problems("pi1", figures, kEventsNow)) {
    EXPECT(problem.severity == Severity::kWarning);
    EXPECT_FALSE(problem.refuses_reads);
    EXPECT_FALSE(problem.refuses_writes);
    EXPECT_FALSE(problem.next.empty());
  }
}

TEST_CASE("what several nodes say of one target becomes one problem, with the oldest time") {
  std::vector<Problem> all;
  auto tell = [&all](const char* node, const char* target, int64_t age_seconds) {
    EventFigures figures = one_target(target);
    figures.targets[0].report.set_oldest_ms(seconds_before_now(age_seconds));
    for (Problem& one : problems_from(to_api(event_problems(node, figures, kEventsNow))))
      all.push_back(std::move(one));
  };
  tell("pi1", "kitchen", 400), tell("pi2", "kitchen", 900), tell("pi2", "cellar", 500);
  all = merged(std::move(all));
  REQUIRE(all.size() == 2);
  EXPECT(all[0].target == "kitchen");
  EXPECT(all[0].since.ms == seconds_before_now(900));
  EXPECT(all[1].target == "cellar");
}

TEST_CASE("the metrics of events name their target, and no age is negative") {
  EventFigures figures = one_target();
  figures.targets.push_back(one_target("cellar").targets[0]);
  figures.targets[0].report.set_waiting(7);
  figures.targets[0].report.set_oldest_ms(seconds_before_now(90));
  figures.targets[1].report.set_oldest_ms(seconds_before_now(-5));
  MetricText out;
  tell_events(out, figures, kEventsNow);
  const std::string text = out.take();
  for (const char* line :
       {"\ncovey_events_waiting{target=\"kitchen\"} 7\n",
        "\ncovey_events_oldest_age_seconds{target=\"kitchen\"} 90\n",
        "\ncovey_events_oldest_age_seconds{target=\"cellar\"} 0\n",
        "\n# TYPE covey_events_sent_total counter\n", "\ncovey_event_backlog_limit_bytes 1000\n"})
    EXPECT(text.find(line) != std::string::npos);
}
