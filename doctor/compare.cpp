#include "doctor/compare.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>

namespace covey {
namespace {

constexpr int64_t kClocksApartMs = 2'000, kClocksFarApartMs = 60'000;

void answers(const std::vector<BoxReport>& reports, const std::string& when_alone, Notes& notes) {
  size_t silent = 0;
  for (const BoxReport& one : reports) {
    if (one.answered) continue;
    ++silent;
    notes.bad(fmt::format("{} does not answer ({})", one.node, one.state),
              fmt::format("on {}: covey doctor; gone for good: covey node remove {}", one.node,
                          one.node));
  }
  if (2 * silent >= reports.size() && silent > 0)
    notes.bad(fmt::format("only {} of {} answer", reports.size() - silent, reports.size()),
              when_alone.empty() ? "start the others, and check their network" : when_alone);
  if (silent == 0) notes.fine(reports.size() == 1 ? "it answers" : "all answer");
}

void names(const std::vector<BoxReport>& reports, Notes& notes) {
  std::map<std::string, int> count;
  for (const BoxReport& one : reports) ++count[one.node];
  bool clash = false;
  for (const auto& [name, boxes] : count) {
    if (boxes == 1) continue;
    clash = true;
    notes.bad(fmt::format("{} boxes are called {}", boxes, name),
              "give each a `name` of its own in covey.toml, then restart covey there");
  }
  if (!clash) notes.fine("each has its own");
}

// The median is right: of three clocks the one that is alone is wrong.
void clocks(const std::vector<BoxReport>& reports, Notes& notes) {
  std::vector<int64_t> ahead;
  for (const BoxReport& one : reports) {
    if (one.answered && one.clock_is_set) ahead.push_back(one.ahead_ms);
    if (!one.clock_is_set)
      notes.bad(one.node + " shows an impossible date",
                fmt::format("on {}: timedatectl set-ntp true", one.node));
  }
  if (ahead.size() < 2) return;
  std::sort(ahead.begin(), ahead.end());
  const int64_t right = ahead[ahead.size() / 2];
  if (ahead.back() - ahead.front() < kClocksApartMs &&
      std::ranges::all_of(reports, &BoxReport::clock_is_set))
    return notes.fine(fmt::format("they agree within {} ms", ahead.back() - ahead.front() + 1));
  for (const BoxReport& one : reports) {
    const int64_t off = one.ahead_ms - right;
    if (!one.answered || !one.clock_is_set || std::abs(off) < kClocksApartMs) continue;
    std::string seen = fmt::format("{} is {} s {} the others", one.node, std::abs(off) / 1000,
                                   off > 0 ? "ahead of" : "behind");
    std::string how = fmt::format("on {}: timedatectl set-ntp true", one.node);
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
  notes.warning(std::move(seen), "end the upgrade: one box at a time (docs/operate/upgrade.md)");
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
