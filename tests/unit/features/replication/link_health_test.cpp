#include "features/replication/admin/link_health.h"
#include "admin/problem_messages.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr WallTime kLinksNow{1797547007000};

struct OneLink {
  rows::LinkRow row;
  std::vector<rows::LinkReport> reports{2};  // two buckets

  OneLink() {
    row.set_name("core");
    for (rows::LinkReport& report : reports) report.set_link("core");
  }
  static int64_t minutes_ago(int64_t minutes) { return kLinksNow.ms - 60'000 * minutes; }
  // Hours of two minutes that include this moment, or not, in any time zone.
  void set_hours(bool open) {
    for (uint32_t from = 0; from == 0 || outside_hours(row, kLinksNow) == open; ++from)
      row.set_from_minute(from), row.set_until_minute((from + 2) % (24 * 60));
  }
  LinkFigures figures() const {
    return link_figures({std::make_shared<const rows::LinkRow>(row)}, reports, kLinksNow);
  }
  std::string kinds() const {
    std::string all;
    for (const Problem& problem : link_problems("pi1", figures())) all += problem.kind + " ";
    return all;
  }
};

}  // namespace

TEST_CASE("a link is far behind after an hour, and one with hours after a day") {
  OneLink link;
  link.reports[0].set_oldest_ms(OneLink::minutes_ago(60));
  EXPECT(link.kinds().empty());
  link.reports[1].set_oldest_ms(OneLink::minutes_ago(61));
  EXPECT(link.kinds() == "link-behind ");
  link.set_hours(true);
  EXPECT(link.kinds().empty());
  link.reports[1].set_oldest_ms(OneLink::minutes_ago(24 * 60 + 1));
  EXPECT(link.kinds() == "link-behind ");
}

TEST_CASE("a link that fails for ten minutes is one problem, with the oldest error") {
  OneLink link;
  link.reports[0].set_error("refused");
  link.reports[0].set_failing_since_ms(OneLink::minutes_ago(10));
  EXPECT(link.kinds().empty());
  link.reports[1].set_error("no\x1broute");
  link.reports[1].set_failing_since_ms(OneLink::minutes_ago(90));
  link.reports[1].set_oldest_ms(OneLink::minutes_ago(90));
  EXPECT(link.kinds() == "link-failing ");
  const std::vector<Problem> told = problems_from(to_api(link_problems("pi1", link.figures())));
  EXPECT(told.at(0).what == "link core cannot send from node pi1: no route");
  EXPECT(told.at(0).since.ms == OneLink::minutes_ago(90));
  EXPECT(told.at(0).id() == link_problems("pi2", link.figures()).at(0).id());
}

TEST_CASE("a link that is paused or outside its hours only tells of failed objects") {
  OneLink link;
  link.reports[0].set_oldest_ms(OneLink::minutes_ago(5000));
  link.reports[0].set_error("refused");
  link.reports[0].set_failing_since_ms(OneLink::minutes_ago(5000));
  link.row.set_paused(true);
  EXPECT(link.kinds().empty());
  link.row.set_paused(false);
  link.set_hours(false);
  EXPECT(link.kinds().empty());
  link.reports[1].set_failed(3);
  EXPECT(link.kinds() == "link-objects-failed ");
}

TEST_CASE("the metrics of a link add its buckets up, and are there before it has any") {
  OneLink link;
  link.reports[0].set_waiting(2), link.reports[1].set_waiting(3);
  link.reports[1].set_oldest_ms(OneLink::minutes_ago(2));
  MetricText out;
  tell_links(out, link.figures());
  const std::string text = out.take();
  EXPECT(text.find("covey_link_waiting{link=\"core\"} 5\n") != std::string::npos);
  EXPECT(text.find("covey_link_oldest_age_seconds{link=\"core\"} 120\n") != std::string::npos);
  link.reports.clear();
  MetricText idle;
  tell_links(idle, link.figures());
  EXPECT(idle.take().find("covey_link_waiting{link=\"core\"} 0\n") != std::string::npos);
}
