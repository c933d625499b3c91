// Which versions go over a link, at which hours, and when a walk begins.
#include "features/replication/core/rules.h"

#include "features/events/core/tables.h"
#include "features/replication/core/link_table.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("the matching rule with the highest priority decides") {
  rows::LinkRules rules;
  auto add = [&rules](const char* prefix, int priority) -> rows::LinkRules::Rule& {
    rows::LinkRules::Rule& rule = *rules.add_rules();
    rule.set_link("core"), rule.set_prefix(prefix), rule.set_priority(priority);
    return rule;
  };
  add("a/", 1).set_markers(true);
  add("a/b/", 2).set_storage_class("STANDARD_IA");
  add("", 9).set_disabled(true);
  add("", 9).set_link("other");
  add("t/", 1).add_tags()->set_key("go");
  const Destination to(rules, "core");
  rows::HeadRow object, marker, replica, tagged;
  marker.set_deletion(true), replica.set_id("x"), (*tagged.mutable_tags())["go"] = "";
  EXPECT(to.of_version("a/b/c", object)->storage_class() == "STANDARD_IA");
  EXPECT(to.of_version("a/c", marker));
  EXPECT(!to.of_version("a/b/c", marker));
  EXPECT(!to.of_version("b", object));
  EXPECT(!to.of_version("a/c", replica));
  EXPECT(!to.of_version("t/1", object));
  EXPECT(to.of_version("t/1", tagged));
  marker.set_by_lifecycle(true);
  EXPECT(!to.of_version("a/c", marker));
  EXPECT(!to.of_removal("a/c"));
}

TEST_CASE("the hours of a link may span midnight") {
  rows::LinkRow link;
  EXPECT(within_hours(link, 700));
  link.set_from_minute(22 * 60), link.set_until_minute(6 * 60);
  EXPECT((within_hours(link, 22 * 60) && within_hours(link, 0) && within_hours(link, 359)));
  EXPECT((!within_hours(link, 360) && !within_hours(link, 22 * 60 - 1)));
  link.set_from_minute(60);
  EXPECT((within_hours(link, 60) && !within_hours(link, 59) && !within_hours(link, 360)));
}

TEST_CASE("a link walks when it wishes to, and when it loses its cursor") {
  SimRng rng(1);
  std::optional<std::string> stored;
  auto apply = [&](rows::StreamMutation::Kind kind, const rows::EventStreamRow& row) {
    stored = EventStreamTable().apply(stored, stream_mutation(rng, kind, row)).value().row;
    return parse_stream(*stored).value().subscribers(0);
  };
  rows::EventStreamRow wanted;
  rows::Subscriber& link = *wanted.add_subscribers();
  link.set_name("@core"), link.set_wanted_walk(3);
  const rows::Subscriber first = apply(rows::StreamMutation::FOLLOW, wanted);
  EXPECT(first.walk_at() == kWalkBegins);
  rows::EventStreamRow ended = wanted;
  ended.mutable_subscribers(0)->set_walk(first.walk());
  EXPECT(apply(rows::StreamMutation::WALKED, ended).walk_at().empty());
  EXPECT(apply(rows::StreamMutation::FOLLOW, wanted).walk_at().empty());

  rows::EventStreamRow dropped = wanted;
  dropped.mutable_subscribers(0)->set_cursor("9"),
      dropped.mutable_subscribers(0)->set_dropped_ms(1);
  EXPECT(apply(rows::StreamMutation::ADVANCE, dropped).walk_at() == kWalkBegins);
  EXPECT(apply(rows::StreamMutation::WALKED, ended).walk_at() == kWalkBegins);  // of the first walk

  // A drop during a walk lets that walk end, and has another one follow.
  rows::Subscriber& walked = *ended.mutable_subscribers(0);
  walked.set_walk(first.walk() + 1), walked.set_walk_at(kWalkBegins + "half");
  apply(rows::StreamMutation::WALKED, ended);
  dropped.mutable_subscribers(0)->set_cursor("99");
  EXPECT(apply(rows::StreamMutation::ADVANCE, dropped).walk_at() == walked.walk_at());
  walked.clear_walk_at();
  EXPECT(apply(rows::StreamMutation::WALKED, ended).walk_at() == kWalkBegins);

  link.set_passed_over(5);
  EXPECT(apply(rows::StreamMutation::ADVANCE, wanted).passed_over() == 5);
  EXPECT(apply(rows::StreamMutation::WALK, ended).passed_over() == 5);  // it names an older walk
  walked.set_walk(first.walk() + 2);
  EXPECT(apply(rows::StreamMutation::WALK, ended).passed_over() == 0);
}
