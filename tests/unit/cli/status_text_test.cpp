#include "cli/status_text.h"

#include "base/core/limits.h"
#include "base/core/text.h"
#include "cli/doctor_text.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr uint64_t kOneGiB = 1024 * kMiB;

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

size_t widest_line(std::string_view text) {
  size_t widest = 0;
  while (!text.empty()) widest = std::max(widest, take_item(text, '\n').size());
  return widest;
}

api::ClusterStatus status_of_nodes(uint64_t count) {
  api::ClusterStatus status{.healthy = true, .serves_all = true, .summary = "healthy: summary"};
  const uint64_t copies = std::min<uint64_t>(count, 3);
  status.layout = api::LayoutSummary();
  status.layout->copies = status.layout->object_copies = copies;
  status.layout->partitions = 256;
  status.room = api::Room{.bytes = 10 * kOneGiB, .free_bytes = 8 * kOneGiB};
  status.contents = {.buckets = 3, .objects = 1204, .bytes = 2 * kOneGiB, .exact = true};
  for (uint64_t n = 1; n <= count; ++n) {
    api::Node& node = status.nodes.emplace_back();
    node.name = "pi" + std::to_string(n);
    node.role = "member";
    node.member = node.answers = true;
    node.capacity_bytes = 10 * kOneGiB;
    node.used_bytes = 2 * kOneGiB;
    node.free_bytes = 50 * kOneGiB;
  }
  return status;
}

std::string text_of(const api::ClusterStatus& status, const Screen& screen = {}) {
  return status_text(status, {}, false, screen);
}

}  // namespace

TEST_CASE("the status of one node says how to gain redundancy, once") {
  api::ClusterStatus status = status_of_nodes(1);
  status.problems = {{.kind = "few-nodes", .severity = "note", .next = {"add two nodes"}}};
  EXPECT(text_of(status) ==
         "healthy: summary\n"
         "\n"
         "Objects     1,204 in 3 buckets, 2.0 GiB\n"
         "Capacity    8.0 GiB free of 10.0 GiB\n"
         "Redundancy  1 copy; add two nodes\n");
}

TEST_CASE("status never shows an unknown figure as zero") {
  api::ClusterStatus status = status_of_nodes(3);
  status.healthy = false;
  status.contents.reset();
  status.reduced_redundancy = {.partitions = 128, .fewest_copies = 2};
  status.nodes[2].answers = false;
  status.nodes[2].used_bytes = 0;
  EXPECT(text_of(status) ==
         "healthy: summary\n"
         "\n"
         "Objects     unknown\n"
         "Capacity    at most 8.0 GiB free of 10.0 GiB\n"
         "Redundancy  reduced to 2 of 3 copies for about 50% of the key space\n"
         "\n"
         "NODE  STATE        USED     FREE\n"
         "pi1   online       2.0 GiB  8.0 GiB\n"
         "pi2   online       2.0 GiB  8.0 GiB\n"
         "pi3   unreachable  -        -\n");

  status.contents = {.buckets = 1, .objects = 7, .bytes = 9, .partial = true, .age_ms = 60'000};
  EXPECT(mentions(text_of(status), "at least 7 in 1 bucket, 9 B (as of "));
}

TEST_CASE("status does not claim full redundancy for an unhealthy node of an earlier release") {
  api::ClusterStatus status = status_of_nodes(3);
  status.healthy = false;
  EXPECT(mentions(text_of(status), "Redundancy  3 copies configured\n"));
}

TEST_CASE("a problem is wrapped, except for its command, and cannot control the terminal") {
  api::ClusterStatus status = status_of_nodes(3);
  std::string words;
  for (int n = 0; n < 17; ++n) words += "word ";
  const std::string command = "covey node remove a-node-with-a-long-name";
  status.problems = {{.severity = "broken",
                      .what = words + words + "\033[2Jend",
                      .next = {words + "then: " + command}}};
  for (const size_t columns : {size_t{60}, kScreenColumnsMax}) {
    const std::string text = text_of(status, {.columns = columns});
    EXPECT(widest_line(text) <= columns);
    EXPECT(mentions(text, " " + command + "\n"));
    EXPECT_FALSE(mentions(text, "\033"));
  }
}

TEST_CASE("doctor lists errors first, and identical results once") {
  api::DoctorReport report{.bad = 1, .warnings = 3};
  for (const char* node : {"pi1", "pi2", "pi3"}) {
    report.findings.push_back({node, "disk", "fine", "it is writable", ""});
    report.findings.push_back({node, "clock", "warning", "it is not synchronized", "enable NTP"});
  }
  report.findings.push_back({"pi3", "ports", "bad", "3901 is blocked", "open it"});
  const std::string problems =
      "error:   ports (pi3): 3901 is blocked\n"
      "         next: open it\n"
      "\n"
      "warning: clock (pi1, pi2, pi3): it is not synchronized\n"
      "         next: enable NTP\n"
      "\n";
  EXPECT(doctor_text(report, false, {}) ==
         problems + "1 error, 1 warning, 3 checks passed (--verbose lists all results)\n");
  EXPECT(doctor_text(report, true, {}) == problems +
                                              "ok:      disk (pi1, pi2, pi3): it is writable\n\n"
                                              "1 error, 1 warning, 3 checks passed\n");
}

}  // namespace covey
