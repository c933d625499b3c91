#include "report/problems.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"

namespace covey {
namespace {

constexpr int64_t kLoggedAfterMs = 3000;
// date() is called every few seconds: when so much has passed, the clock was set.
constexpr int64_t kClockSetMs = 3'600'000;

LogLevel level_of(Severity severity) {
  if (severity == Severity::kBroken) return LogLevel::kError;
  return severity == Severity::kWarning ? LogLevel::kWarn : LogLevel::kDebug;
}

std::string line_of(const Problem& problem, WallTime now) {
  std::string line = problem.what;
  if (!problem.means.empty()) line += "; " + problem.means;
  if (int64_t age = now.ms - problem.since.ms; age >= 1000)
    line += " (started " + human_span(age) + " ago)";
  for (const std::string& next : problem.next) line += "; " + next;
  return line;
}

}  // namespace

const char* severity_name(Severity severity) {
  constexpr const char* kNames[] = {"note", "warning", "broken"};
  return kNames[static_cast<uint8_t>(severity)];
}

std::vector<Problem> merged(std::vector<Problem> problems) {
  std::vector<Problem> out;
  std::map<std::string, size_t> at;
  for (Problem& problem : problems) {
    auto [known, fresh] = at.try_emplace(problem.id(), out.size());
    if (fresh)
      out.push_back(std::move(problem));
    else if (WallTime& since = out[known->second].since; problem.since < since)
      since = problem.since;
  }
  std::stable_sort(out.begin(), out.end(), [](const Problem& a, const Problem& b) {
    return a.severity != b.severity ? a.severity > b.severity : a.since < b.since;
  });
  return out;
}

// A box without a battery starts in 1970 and learns the time from the others.
void Problems::follow(WallTime now) {
  const int64_t set = now.ms - dated_.ms;
  if (dated_.ms != 0 && set > kClockSetMs)
    for (auto& [id, known] : known_) {
      known.since.ms += set;
      if (known.noticed.ms != 0) known.noticed.ms += set;
    }
  dated_ = now;
}

void Problems::date(std::vector<Problem>& problems, WallTime now) {
  follow(now);
  for (Problem& problem : problems) {
    if (problem.since.ms == 0) problem.since = now;
    Known& known = known_[problem.id()];
    if (known.since.ms == 0) known.since = problem.since;
    problem.since = known.since = std::min(problem.since, known.since);
  }
}

void Problems::renew(std::vector<Problem> all, WallTime now) {
  date(all, now);
  std::map<std::string, Known> now_known;
  for (const Problem& problem : all) {
    Known& known = now_known[problem.id()];
    known = known_[problem.id()];
    known.what = problem.what, known.over = problem.over;
    known.logged = level_of(problem.severity);
    if (known.noticed.ms == 0) known.noticed = now;
    if (problem.elsewhere || known.in_log || now.ms - known.noticed.ms < kLoggedAfterMs) continue;
    known.in_log = true;
    log_at(known.logged, "{}", line_of(problem, now));
  }
  for (const auto& [id, known] : known_) {
    if (!known.in_log || now_known.contains(id)) continue;
    const std::string span = human_span(now.ms - known.since.ms);
    log_at(std::min(known.logged, LogLevel::kInfo), "{}",
           known.over.empty() ? fmt::format("resolved after {}: {}", span, known.what)
                              : fmt::format("{} after {}", known.over, span));
  }
  known_ = std::move(now_known);
  list_ = std::move(all);
}

}  // namespace covey
