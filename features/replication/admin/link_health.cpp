#include "features/replication/admin/link_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <map>

#include "s3gw/http/header_text.h"

namespace covey {
namespace {

using rows::LinkReport;

// Longer than for a target of events: a line between sites breaks more often, and is slower.
constexpr int64_t kLinkFailingAfterMs = 10 * 60'000;
constexpr int64_t kLinkBehindAfterMs = 60 * 60'000;
// A link with hours is behind if a change has waited through all of them.
constexpr int64_t kHoursBehindAfterMs = 24 * 60 * 60'000;

// 0 stands for no time.
int64_t earlier_of(int64_t a_ms, int64_t b_ms) {
  return a_ms == 0 || (b_ms != 0 && b_ms < a_ms) ? b_ms : a_ms;
}

void add_bucket_report(LinkReport& sum, const LinkReport& one) {
  sum.set_waiting(sum.waiting() + one.waiting());
  sum.set_waiting_bytes(sum.waiting_bytes() + one.waiting_bytes());
  sum.set_oldest_ms(earlier_of(sum.oldest_ms(), one.oldest_ms()));
  sum.set_walking(sum.walking() + one.walking());
  sum.set_failed(sum.failed() + one.failed());
  sum.set_sent(sum.sent() + one.sent());
  sum.set_sent_bytes(sum.sent_bytes() + one.sent_bytes());
  sum.set_failures(sum.failures() + one.failures());
  if (one.error().empty()) return;
  sum.set_failing_since_ms(earlier_of(sum.failing_since_ms(), one.failing_since_ms()));
  if (sum.failing_since_ms() == one.failing_since_ms()) sum.set_error(one.error());
}

Problem link_problem(const char* kind, const std::string& link, std::string_view what,
                     std::string_view over) {
  Problem problem;
  problem.kind = kind, problem.link = link;
  problem.what = fmt::format("link {} {}", link, what);
  problem.over = fmt::format("link {} {}", link, over);
  problem.next = {"show the details: covey link status " + link};
  return problem;
}

Problem failing_link(const std::string& node, const LinkFigures::Link& link) {
  const std::string& name = link.report.link();
  std::string error = link.report.error();  // the other side wrote it, and it goes to terminals
  std::replace_if(error.begin(), error.end(), is_control, ' ');
  Problem problem =
      link_problem("link-failing", name, fmt::format("cannot send from node {}: {}", node, error),
                   "has recovered");
  problem.since.ms = link.report.failing_since_ms();
  problem.means = "changes are queued and will be sent when the link recovers";
  problem.next.push_back("fix the error, then retry: covey link retry " + name);
  if (link.removed)
    problem.next = {"remove the rule from the bucket, or add the link again: covey link add " +
                    name + " ..."};
  return problem;
}

Problem link_behind(const LinkReport& report) {
  Problem problem = link_problem("link-behind", report.link(), "has high replication lag",
                                 "no longer has high replication lag");
  problem.since.ms = report.oldest_ms();
  problem.means =
      "changes are being made faster than the link can send them, so the destination is out of "
      "date";
  problem.next.push_back(
      "increase the link's bandwidth limit or extend its scheduled hours: covey link set " +
      report.link() + " --bandwidth ... --hours ...");
  return problem;
}

Problem link_failed_objects(const std::string& name) {
  Problem problem = link_problem("link-objects-failed", name, "failed to replicate some objects",
                                 "has no failed objects");
  problem.means =
      "these objects are missing from the destination and will be retried; other objects are not "
      "affected";
  problem.next.push_back("retry them now: covey link retry " + name);
  problem.next.push_back("or skip them: covey link forget " + name);
  return problem;
}

double seconds_since(int64_t since_ms, WallTime now) {
  return since_ms > 0 ? static_cast<double>(std::max<int64_t>(now.ms - since_ms, 0)) / 1000 : 0;
}

}  // namespace

bool outside_hours(const rows::LinkRow& link, WallTime now) {
  return !within_hours(link, local_minute(now));
}

LinkFigures link_figures(const std::vector<LinkRef>& links, const std::vector<LinkReport>& reports,
                         WallTime now) {
  std::map<std::string, LinkFigures::Link> by_name;
  for (const LinkRef& link : links) {
    LinkFigures::Link& one = by_name[link->name()];
    one.resting = link->paused() || outside_hours(*link, now);
    one.has_hours = link->from_minute() != link->until_minute();
  }
  for (const LinkReport& report : reports) {
    const auto [at, unknown] = by_name.try_emplace(report.link());
    at->second.removed |= unknown;
    add_bucket_report(at->second.report, report);
  }
  LinkFigures figures{{}, now};
  for (auto& [name, link] : by_name) {
    link.report.set_link(name);
    figures.links.push_back(std::move(link));
  }
  return figures;
}

std::vector<Problem> link_problems(const std::string& node, const LinkFigures& figures) {
  std::vector<Problem> problems;
  auto longer = [now = figures.now](int64_t since_ms, int64_t ms) {
    return since_ms > 0 && now.ms - since_ms > ms;
  };
  for (const LinkFigures::Link& link : figures.links) {
    const LinkReport& report = link.report;
    if (report.failed() > 0) problems.push_back(link_failed_objects(report.link()));
    if (link.resting) continue;
    if (!report.error().empty() && longer(report.failing_since_ms(), kLinkFailingAfterMs))
      problems.push_back(failing_link(node, link));
    else if (longer(report.oldest_ms(), link.has_hours ? kHoursBehindAfterMs : kLinkBehindAfterMs))
      problems.push_back(link_behind(report));
  }
  return problems;
}

void tell_links(MetricText& out, const LinkFigures& figures) {
  using Link = LinkFigures::Link;
  auto family = [&](std::string_view name, std::string_view help, auto value) {
    out.family(name, help);
    for (const Link& link : figures.links)
      if (!link.removed) out.line({{"link", link.report.link()}}, value(link));
  };
  family("covey_link_waiting", "Changes on this node waiting to be replicated over a link.",
         [](const Link& link) { return link.report.waiting(); });
  family("covey_link_waiting_bytes",
         "Approximate size of the object data on this node waiting to be replicated over a link.",
         [](const Link& link) { return link.report.waiting_bytes(); });
  family("covey_link_oldest_age_seconds",
         "Age of the oldest pending change, or 0 if there is none.",
         [&](const Link& link) { return seconds_since(link.report.oldest_ms(), figures.now); });
  family(
      "covey_link_failing_seconds",
      "How long this node has been unable to send over a link, or 0 if the link is working.",
      [&](const Link& link) { return seconds_since(link.report.failing_since_ms(), figures.now); });
  family("covey_link_walking", "Partitions in which a link is still scanning existing objects.",
         [](const Link& link) { return link.report.walking(); });
  family("covey_link_failed_objects", "Objects that a link failed to send and will retry.",
         [](const Link& link) { return link.report.failed(); });
  family("covey_link_resting", "1 if a link is paused or outside its scheduled hours.",
         [](const Link& link) { return link.resting; });
  family("covey_link_sent_total", "Versions and deletions acknowledged by the destination.",
         [](const Link& link) { return link.report.sent(); });
  family("covey_link_sent_bytes_total", "Bytes of object data that this node has sent over a link.",
         [](const Link& link) { return link.report.sent_bytes(); });
  family("covey_link_failures_total", "Failed attempts by this node to send over a link.",
         [](const Link& link) { return link.report.failures(); });
}

}  // namespace covey
