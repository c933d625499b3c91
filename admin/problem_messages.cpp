#include "admin/problem_messages.h"

namespace covey {
namespace {

template <class To, class From>
To with_common_fields(const From& from) {
  return {.kind = from.kind,
          .node = from.node,
          .disk = from.disk,
          .bucket = from.bucket,
          .user = from.user,
          .target = from.target,
          .link = from.link,
          .what = from.what,
          .means = from.means,
          .next = from.next,
          .refuses_reads = from.refuses_reads,
          .refuses_writes = from.refuses_writes};
}

}  // namespace

std::vector<api::Problem> to_api(const std::vector<Problem>& problems) {
  std::vector<api::Problem> list;
  for (const Problem& problem : problems) {
    if (list.size() == kProblemsTold) break;
    api::Problem& one = list.emplace_back(with_common_fields<api::Problem>(problem));
    one.severity = severity_name(problem.severity);
    one.since_ms = std::max<int64_t>(0, problem.since.ms);
  }
  return list;
}

std::vector<Problem> problems_from(const std::vector<api::Problem>& list) {
  std::vector<Problem> problems;
  for (const api::Problem& one : list) {
    if (one.kind.empty() || one.what.empty() || problems.size() == kProblemsTold) continue;
    Problem& problem = problems.emplace_back(with_common_fields<Problem>(one));
    problem.since.ms = one.since_ms;
    for (const Severity known : {Severity::kNote, Severity::kWarning, Severity::kBroken})
      if (one.severity == severity_name(known)) problem.severity = known;
  }
  return problems;
}

}  // namespace covey
