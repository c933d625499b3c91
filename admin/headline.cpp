#include "admin/headline.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "admin/verdict.h"
#include "base/core/human.h"

namespace covey {
namespace {

template <class Fits>
const Problem* first_problem(const Health& health, Fits fits) {
  const auto found = std::find_if(health.problems.begin(), health.problems.end(), fits);
  return found == health.problems.end() ? nullptr : &*found;
}

const Problem* first_of_kind(const Health& health, std::string_view kind) {
  return first_problem(health, [kind](const Problem& one) { return one.kind == kind; });
}

// Several nodes may tell the same problem.
size_t count_of(const Health& health, Severity severity) {
  std::set<std::string> ids;
  for (const Problem& problem : health.problems)
    if (problem.severity == severity) ids.insert(problem.id());
  return ids.size();
}

// The worst problem by which some request fails. nullptr: there is none.
const Problem* refusal_of(const Health& health) {
  if (const Problem* writes = first_problem(health, [](auto& one) { return one.refuses_writes; }))
    return writes;
  return first_problem(health, [](const Problem& one) {
    const bool fails_requests = one.kind == kImportFailing || one.kind == kTooManyOpenFiles;
    return one.refuses_reads || (fails_requests && one.severity == Severity::kBroken);
  });
}

// The number of members that answer, and without which something would fail.
size_t needed_members(const HealthFacts& facts) {
  const auto is_needed = [&facts](const NodeView& node) {
    return facts.layout.current.find(node.id) != nullptr && node.answers() &&
           judge_departure(facts.layout, facts.nodes, node.id, facts.buckets).breaks_something();
  };
  return static_cast<size_t>(std::count_if(facts.nodes.begin(), facts.nodes.end(), is_needed));
}

std::string unreachable_members(const HealthFacts& facts) {
  return fmt::format("{} of {} {}", facts.down, facts.layout.current.members.size(),
                     is_one_machine(facts.nodes) ? "disks offline" : "nodes unreachable");
}

std::string degraded(const HealthFacts& facts, const Health& health) {
  const std::string down = "degraded: " + unreachable_members(facts) + "; ";
  if (const Problem* refusal = refusal_of(health)) return down + refusal->what;
  if (!health.serves_all)
    return down + "some objects may be unreadable because " +
           who_has_gaps(facts.nodes, facts.outage.no_blocks, nullptr);
  const bool on_the_edge = facts.outage.any() || needed_members(facts) > 0;
  return down + "all data is available, " +
         (on_the_edge ? "but no further failure is tolerated"
                      : "and one more failure is tolerated");
}

std::string not_healthy(const HealthFacts& facts, const Health& health) {
  if (const uint64_t lost = lost_objects(facts.nodes).count; lost > 0)
    return fmt::format("data lost: {} cannot be read completely; all other data is available",
                       human_count(lost, "object"));
  const Problem* worst = refusal_of(health);
  if (!worst) worst = first_of_kind(health, kDiskFailed);
  if (!worst) worst = first_of_kind(health, kDiskMissing);
  if (!worst) worst = first_of_kind(health, "disk-unverified");
  for (const NodeView& node : facts.nodes) {
    if (worst || !node.member) continue;
    const bool lacks = !node.gaps.lacking.empty();
    if (!lacks && node.partitions_behind == 0 && node.gaps.unchecked.empty()) continue;
    const std::string because = node.why_behind();
    return fmt::format("recovering: {}{} {}; {}",
                       health.serves_all ? "all data is available; " : "", node.title(),
                       !because.empty() ? "has not caught up: " + because
                       : lacks          ? "is fetching missing blocks"
                                        : "is catching up",
                       caution_while_recovering(facts.nodes));
  }
  if (!worst)
    worst = first_problem(health, [](auto& one) { return one.severity == Severity::kBroken; });
  const size_t broken = count_of(health, Severity::kBroken);
  return "not healthy: " + worst->what +
         (broken > 1 ? " (and " + human_count(broken - 1, "other problem") + ")" : "");
}

std::string good_news(const HealthFacts& facts, const Health& health) {
  const Problem* import = first_problem(health, [](const Problem& one) {
    return one.kind == kImportUnfinished && one.severity == Severity::kWarning;
  });
  if (import) return "importing: " + import->what + "; keep the source store running";
  const size_t members = facts.layout.current.members.size();
  const size_t needed = needed_members(facts);
  const bool are_disks = is_one_machine(facts.nodes);
  std::string tolerance = are_disks ? "tolerates 1 disk failure" : "tolerates 1 failure";
  if (members == 1)
    tolerance = "no redundancy";
  else if (needed == members)
    tolerance = fmt::format("{} must stay online", members == 2 ? "both" : "all");
  else if (needed > 0)
    tolerance = fmt::format("{} of which must stay online", needed);
  else if (first_of_kind(health, kSharedDevice))
    tolerance = "but some disks share a device";
  else if (health.tolerates_two)
    tolerance = are_disks ? "tolerates 2 disk failures" : "tolerates 2 failures";
  const std::string news =
      fmt::format("healthy: {}{}, {}", human_count(members, member_noun(facts.nodes)),
                  are_disks ? " in one machine" : "", tolerance);
  const size_t warnings = count_of(health, Severity::kWarning);
  return warnings > 0 ? news + "; " + human_count(warnings, "warning") : news;
}

}  // namespace

void conclude(const HealthFacts& facts, Health& health) {
  health.healthy = count_of(health, Severity::kBroken) == 0;
  health.serves_all = !refusal_of(health) && facts.outage.no_blocks.empty();
  health.fully_replicated = health.healthy;
  health.tolerates_two = health.healthy && !first_of_kind(health, kSharedDevice) &&
                         any_two_may_fail(facts.layout, facts.nodes, facts.buckets);
  for (const char* kind : {"copies-owed", "blocks-to-repair", "rows-wait", kImportUnfinished})
    if (first_of_kind(health, kind)) health.fully_replicated = false;
  if (health.unserved.touches_buckets())
    health.summary =
        fmt::format("UNAVAILABLE: {} ({})", health.unserved.what(), unreachable_members(facts));
  else if (facts.down > 0)
    health.summary = degraded(facts, health);
  else
    health.summary = health.healthy ? good_news(facts, health) : not_healthy(facts, health);
}

}  // namespace covey
