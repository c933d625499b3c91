#include "admin/failing_jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "s3gw/http/header_text.h"

namespace covey {
namespace {

constexpr Duration kJobFailsFor = std::chrono::minutes(1);
// A job that has nothing to do any more never succeeds again. Its failures are forgotten after this
// time, or after three of its pauses if these are longer.
constexpr Duration kJobFailureKept = std::chrono::hours(1);

bool has_own_problem(const std::string& job) {
  return job == "import" || job == "external-keys" || job == "settings";
}

}  // namespace

void FailingJobs::look(const std::vector<Jobs::View>& jobs, bool all_up, TimePoint now) {
  errors_.clear();
  for (const Jobs::View& job : jobs) {
    if (job.error.empty() || !all_up || has_own_problem(job.name)) {
      streaks_.erase(job.name);
      continue;
    }
    const uint64_t successes = job.passes - job.failures;
    auto [at, is_new] = streaks_.try_emplace(job.name);
    Streak& streak = at->second;
    if (is_new || streak.successes != successes) streak = {successes, job.failures, now, now};
    if (job.failures > std::exchange(streak.failures, job.failures)) streak.failed = now;
    if (streak.failed - streak.began >= kJobFailsFor &&
        now - streak.failed < std::max(kJobFailureKept, 3 * job.pause))
      errors_[job.name] = job.error;
  }
}

std::vector<Problem> FailingJobs::problems(const std::string& node) const {
  if (errors_.empty()) return {};
  std::vector<std::string> parts;
  parts.reserve(errors_.size());
  for (const auto& [job, error] : errors_)
    parts.push_back(fmt::format("job {} keeps failing: {}", job, error));
  Problem problem;
  problem.kind = "job-failing";
  problem.node = node;
  problem.what = fmt::format("node {}: {}", node, fmt::join(parts, "; "));
  // Other servers write some of these errors, and the text goes to terminals.
  std::replace_if(problem.what.begin(), problem.what.end(), is_control, ' ');
  problem.over = "node " + node + ": background jobs have resumed";
  problem.means = "the affected jobs are delayed until a retry succeeds";
  problem.next = {fmt::format("check the jobs on {}: covey status --jobs", node)};
  return {problem};
}

}  // namespace covey
