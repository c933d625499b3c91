// FailingJobs: turns background jobs that keep failing into a problem. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "report/problems.h"

namespace covey {

class FailingJobs {
 public:
  // Call it every few seconds. Many jobs fail while a member is down, which is a problem already:
  // so the count begins anew unless `all_up`.
  void look(const std::vector<Jobs::View>& jobs, bool all_up, TimePoint now);
  // One for all jobs of this node, or none.
  std::vector<Problem> problems(const std::string& node) const;

 private:
  struct Streak {
    uint64_t successes = 0;   // the job's count, which stands still during the streak
    uint64_t failures = 0;    // its count at the last look
    TimePoint began, failed;  // when the first and the last failure were seen
  };
  std::map<std::string, Streak> streaks_;
  std::map<std::string, std::string> errors_;  // of the jobs that keep failing
};

}  // namespace covey
