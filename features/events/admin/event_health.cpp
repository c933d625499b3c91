#include "features/events/admin/event_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

using rows::TargetReport;

constexpr int64_t kFailingAfterMs = 60'000;
constexpr int64_t kBehindAfterMs = 5 * 60'000;
constexpr int64_t kQueueBehindAfterMs = 60 * 60'000;  // its readers may run only now and then
constexpr uint64_t kBacklogWarningPercent = 80;

Problem target_problem(const char* kind, const std::string& target, std::string_view what,
                       std::string_view over) {
  Problem problem;
  problem.kind = kind, problem.target = target;
  problem.what = fmt::format("event target {} {}", target, what);
  problem.over = fmt::format("event target {} {}", target, over);
  return problem;
}

Problem failing_target(const std::string& node, const TargetReport& report) {
  std::string error = report.error();  // the target wrote it, and it goes to terminals and logs
  std::replace_if(error.begin(), error.end(), is_control, ' ');
  Problem problem =
      target_problem("target-failing", report.name(),
                     fmt::format("is not accepting events from node {}: {}", node, error),
                     "is accepting events again");
  problem.since.ms = report.failing_since_ms();
  problem.means = "events are queued and will be sent when the target recovers";
  problem.next = {
      fmt::format("test the target from {}: covey event target test {}", node, report.name())};
  return problem;
}

Problem target_behind(const TargetReport& report, bool queue) {
  Problem problem =
      target_problem("target-behind", report.name(), "is falling behind", "has caught up");
  problem.since.ms = report.oldest_ms();
  problem.means = queue ? "the queue has no readers, or too few to keep up"
                        : "events are being generated faster than the target accepts them";
  problem.next = {"show the number of pending events: covey event list " + report.name()};
  return problem;
}

void add_losses(const TargetReport& report, std::vector<Problem>& problems) {
  const std::string& name = report.name();
  const std::string see = "list the events: covey event list " + name;
  const std::string retry = "resend them: covey event retry " + name;
  if (report.refused() > 0) {
    Problem problem = target_problem("events-refused", name, "has rejected some events",
                                     "has no rejected events");
    problem.means =
        fmt::format("rejected events are retried for {} days; other events are not affected",
                    kGiveUpAfter.count() / 24);
    problem.next = {see, retry};
    problems.push_back(std::move(problem));
  }
  if (report.given_up() > 0) {
    Problem problem =
        target_problem("events-given-up", name, "has abandoned events", "has no abandoned events");
    problem.means = "these events are no longer retried automatically";
    problem.next = {see, retry, "or delete them: covey event forget " + name};
    problems.push_back(std::move(problem));
  }
  if (report.dropped() > 0) {
    Problem problem =
        target_problem("events-dropped", name, "has lost events because the backlog was full",
                       "no longer reports dropped events");
    problem.since.ms = report.dropped_ms();
    problem.means =
        "the objects are safe, but the receiver will never be notified of these changes";
    problem.next = {
        "show the number of lost events and the affected buckets: covey event list " + name,
        "have the receiver rescan these buckets, then clear this warning: covey event forget " +
            name};
    problems.push_back(std::move(problem));
  }
}

Problem backlog_problem(const std::string& node, const EventFigures& figures) {
  Problem problem;
  problem.kind = "event-backlog", problem.node = node;
  problem.what =
      fmt::format("pending events on node {} are using {} of the {} allowed by event_backlog", node,
                  human_size(figures.backlog_bytes), human_size(figures.backlog_limit_bytes));
  problem.over = "node " + node + " has enough space for events again";
  problem.means =
      "if the backlog fills up, the buckets with the most changes will lose their oldest events";
  problem.next = {
      "check whether a target has a backlog: covey event target list",
      "check whether a replication link has a backlog: covey link status",
      "or increase event_backlog in covey.toml on every node, then reload: covey reload"};
  return problem;
}

}  // namespace

EventFigures event_figures(Events& events, uint64_t backlog_limit_bytes) {
  EventFigures figures{{}, events.backlog_bytes(), backlog_limit_bytes};
  const std::vector<TargetReport> reports = events.own_reports();
  for (const TargetRef& target : events.targets().list()) {
    EventFigures::Target one;
    one.queue = target->kind() == rows::TargetRow::QUEUE;
    one.report.set_name(target->name());
    for (const TargetReport& report : reports)
      if (report.name() == target->name()) one.report = report;
    figures.targets.push_back(std::move(one));
  }
  for (const TargetReport& report : reports)
    if (!report.error().empty() && !events.targets().find(report.name()))
      figures.removed.push_back(report);
  return figures;
}

std::vector<Problem> event_problems(const std::string& node, const EventFigures& figures,
                                    WallTime now) {
  std::vector<Problem> problems;
  auto longer = [now](int64_t since_ms, int64_t ms) {
    return since_ms > 0 && now.ms - since_ms > ms;
  };
  for (const auto& [report, queue] : figures.targets) {
    if (!report.error().empty() && longer(report.failing_since_ms(), kFailingAfterMs))
      problems.push_back(failing_target(node, report));
    else if (longer(report.oldest_ms(), queue ? kQueueBehindAfterMs : kBehindAfterMs))
      problems.push_back(target_behind(report, queue));
    add_losses(report, problems);
  }
  // A bucket got its rule while the target was being removed.
  for (const TargetReport& report : figures.removed) {
    if (!longer(report.failing_since_ms(), kFailingAfterMs)) continue;
    problems.push_back(failing_target(node, report));
    problems.back().next = {
        "remove the rule from the bucket, or add the target again: covey event target add " +
        report.name()};
  }
  if (figures.backlog_bytes > figures.backlog_limit_bytes / 100 * kBacklogWarningPercent)
    problems.push_back(backlog_problem(node, figures));
  return problems;
}

void tell_events(MetricText& out, const EventFigures& figures, WallTime now) {
  struct Figure {
    std::string_view name, help;
    uint64_t (TargetReport::*value)() const;
  };
  static constexpr Figure kFigures[] = {
      {"covey_events_waiting", "Changes on this node waiting to be sent to a target.",
       &TargetReport::waiting},
      {"covey_events_in_flight",
       "Events that are being sent, or that a queue reader has received but not yet deleted.",
       &TargetReport::in_flight},
      {"covey_events_refused", "Events that a target rejected and that will be retried.",
       &TargetReport::refused},
      {"covey_events_given_up", "Abandoned events, which are no longer retried.",
       &TargetReport::given_up},
      {"covey_events_dropped",
       "Changes lost to a full backlog since the last `covey event forget`.",
       &TargetReport::dropped},
      {"covey_events_sent_total", "Events that a target has accepted from this node.",
       &TargetReport::sent},
      {"covey_events_failures_total", "Failed attempts by this node to deliver events to a target.",
       &TargetReport::failures},
  };
  for (const Figure& figure : kFigures) {
    out.family(figure.name, figure.help);
    for (const auto& [report, queue] : figures.targets)
      out.line({{"target", report.name()}}, (report.*figure.value)());
  }
  out.family("covey_events_oldest_age_seconds",
             "Age of the oldest pending event, or 0 if there is none.");
  for (const auto& [report, queue] : figures.targets) {
    const int64_t ms = report.oldest_ms() > 0 ? now.ms - report.oldest_ms() : 0;
    out.line({{"target", report.name()}}, static_cast<double>(std::max<int64_t>(ms, 0)) / 1000);
  }
  out.add("covey_event_backlog_bytes",
          "Size of the event backlog stored on this node for targets and watchers.",
          figures.backlog_bytes);
  out.add("covey_event_backlog_limit_bytes", "Value of the event_backlog setting.",
          figures.backlog_limit_bytes);
}

}  // namespace covey
