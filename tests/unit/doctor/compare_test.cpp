#include "doctor/compare.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace covey {
namespace {

BoxReport box(std::string name, int64_t ahead_ms = 0, std::string version = "1.0.0") {
  BoxReport report;
  report.node = std::move(name), report.state = "alive", report.answered = true;
  report.ahead_ms = ahead_ms, report.version = std::move(version);
  return report;
}

// What is not fine, as "verdict check: what".
std::vector<std::string> troubles(const std::vector<BoxReport>& reports) {
  std::vector<std::string> out;
  for (const Finding& one : compare(reports, "set seeds")) {
    CHECK((one.verdict == Finding::Verdict::kFine) == one.mend.empty());
    if (one.verdict != Finding::Verdict::kFine)
      out.push_back(verdict_name(one.verdict) + (" " + one.check) + ": " + one.what);
  }
  return out;
}
using Texts = std::vector<std::string>;

TEST_CASE("nodes that agree are fine") {
  CHECK(troubles({box("a")}).empty());
  CHECK(troubles({box("a"), box("b", 1500), box("c", 20)}).empty());
}

TEST_CASE("of three clocks the one that is alone is wrong, also when it is the one that asks") {
  CHECK(troubles({box("a"), box("b", 10), box("c", -3600'000)}) ==
        Texts{"bad clocks: c is 3600 s behind the other nodes"});
  CHECK(troubles({box("a"), box("b", 5000), box("c", 5010)}) ==
        Texts{"warning clocks: a is 5 s behind the other nodes"});
}

TEST_CASE("a silent node is named, and its clock and version are not judged") {
  BoxReport silent;
  silent.node = "b", silent.state = "dead";
  CHECK(troubles({box("a"), box("c"), silent}) == Texts{"bad nodes: b is not responding (dead)"});
}

TEST_CASE("when no majority answers, the others may look for this node where it was") {
  BoxReport silent;
  silent.node = "b", silent.state = "dead";
  Findings found = compare({box("a"), silent, silent}, "set seeds");
  auto advice = std::find_if(found.begin(), found.end(),
                             [](const Finding& one) { return one.mend == "set seeds"; });
  REQUIRE(advice != found.end());
  CHECK(advice->what == "only 1 of 3 nodes responded");
}

TEST_CASE("two boxes of one name, and two releases") {
  CHECK(troubles({box("a"), box("a")}) == Texts{"bad names: 2 nodes are named a"});
  CHECK(troubles({box("a"), box("b", 0, "1.1.0"), box("c")}) ==
        Texts{"warning versions: 1.0.0 on a, c; 1.1.0 on b"});
}

TEST_CASE("findings survive the way between nodes") {
  Findings sent = {{Finding::Verdict::kBad, "disk", "full", "delete", "a"},
                   {Finding::Verdict::kWarning, "clock", "off", "set it", "b"}};
  std::vector<api::Finding> read;
  CHECK(api::read_json(api::write_json(to_api(sent)), read));
  Findings got = findings_from(read);
  CHECK(api::write_json(to_api(got)) == api::write_json(to_api(sent)));
  CHECK(findings_from({}).empty());
}

}  // namespace
}  // namespace covey
