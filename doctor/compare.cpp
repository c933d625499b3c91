#include "doctor/compare.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "base/core/human.h"

namespace covey {
namespace {

constexpr int64_t kClocksApartMs = 2'000, kClocksFarApartMs = 60'000;

void answers(const std::vector<BoxReport>& reports, const std::string& when_alone, Notes& notes) {
  size_t silent = 0;
  for (const BoxReport& one : reports) {
    if (one.answered) continue;
    ++silent;
    notes.bad(fmt::format("{} is not responding ({})", one.node, one.state),
              fmt::format("run `covey doctor` on {}; if the node is permanently lost, remove it: "
                          "covey node remove {}",
                          one.node, one.node));
  }
  if (2 * silent >= reports.size() && silent > 0)
    notes.bad(fmt::format("only {} of {} responded", reports.size() - silent,
                          human_count(reports.size(), "node")),
              when_alone.empty() ? "start the other nodes and check their network connections"
                                 : when_alone);
  if (silent == 0)
    notes.fine(reports.size() == 1 ? "the node is responding" : "all nodes are responding");
}

void names(const std::vector<BoxReport>& reports, Notes& notes) {
  std::map<std::string, int> count;
  for (const BoxReport& one : reports) ++count[one.node];
  bool clash = false;
  for (const auto& [name, boxes] : count) {
    if (boxes == 1) continue;
    clash = true;
    notes.bad(fmt::format("{} nodes are named {}", boxes, name),
              "give each node a unique `name` in covey.toml, then restart it");
  }
  if (!clash) notes.fine("all names are unique");
}

// The median is right: of three clocks the one that is alone is wrong.
void clocks(const std::vector<BoxReport>& reports, Notes& notes) {
  std::vector<int64_t> ahead;
  for (const BoxReport& one : reports) {
    if (one.answered && one.clock_is_set) ahead.push_back(one.ahead_ms);
    if (!one.clock_is_set)
      notes.bad(
          one.node + " reports an implausible date",
          fmt::format("enable time synchronization on {}: timedatectl set-ntp true", one.node));
  }
  if (ahead.size() < 2) return;
  std::sort(ahead.begin(), ahead.end());
  const int64_t right = ahead[ahead.size() / 2];
  if (ahead.back() - ahead.front() < kClocksApartMs &&
      std::ranges::all_of(reports, &BoxReport::clock_is_set))
    return notes.fine(
        fmt::format("all clocks agree to within {} ms", ahead.back() - ahead.front() + 1));
  for (const BoxReport& one : reports) {
    const int64_t off = one.ahead_ms - right;
    if (!one.answered || !one.clock_is_set || std::abs(off) < kClocksApartMs) continue;
    std::string seen = fmt::format("{} is {} s {} the other nodes", one.node, std::abs(off) / 1000,
                                   off > 0 ? "ahead of" : "behind");
    std::string how =
        fmt::format("enable time synchronization on {}: timedatectl set-ntp true", one.node);
    std::abs(off) >= kClocksFarApartMs ? notes.bad(seen, how) : notes.warning(seen, how);
  }
}

void versions(const std::vector<BoxReport>& reports, Notes& notes) {
  std::map<std::string, std::string> who;
  for (const BoxReport& one : reports) {
    if (!one.answered) continue;
    std::string& names = who[one.version];
    names += (names.empty() ? "" : ", ") + one.node;
  }
  if (who.size() < 2) return notes.fine(who.empty() ? "" : who.begin()->first);
  std::string seen;
  for (const auto& [version, names] : who)
    seen += fmt::format("{}{} on {}", seen.empty() ? "" : "; ", version, names);
  notes.warning(std::move(seen),
                "finish the upgrade, one node at a time (see docs/operate/upgrade.md)");
}

struct BoxesCheck {
  const char* name;
  void (*look)(const std::vector<BoxReport>&, Notes&);
};
constexpr BoxesCheck kBoxesChecks[] = {
    {"names", names}, {"clocks", clocks}, {"versions", versions}};

}  // namespace

Findings compare(const std::vector<BoxReport>& reports, const std::string& when_alone) {
  Findings findings;
  Notes nodes("nodes", findings);
  answers(reports, when_alone, nodes);
  for (const BoxesCheck& check : kBoxesChecks) {
    Notes notes(check.name, findings);
    check.look(reports, notes);
  }
  return findings;
}

}  // namespace covey
