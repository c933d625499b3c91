#include "store/table/missed_pushes.h"

#include "store/quorum/gather.h"

namespace covey {
namespace {

constexpr Duration kPushRetryEvery = std::chrono::seconds(1);
constexpr Duration kPushRetryIdlePause = std::chrono::minutes(1);  // add() wakes the job

}  // namespace

void MissedPushes::add(const NodeId& node, const std::string& table) {
  Missed& missed = missed_[node];
  missed.tables.insert(table);
  if (++missed.pushes == 1 && job_) job_->wake();
}

void MissedPushes::start(Jobs& jobs, Scope& scope) {
  Job job;
  job.name = "control-retries";
  job.pass = [this](Scope&) { return retry(); };
  job.due = [this] { return !missed_.empty(); };
  job.pause = [this] { return missed_.empty() ? kPushRetryIdlePause : kPushRetryEvery; };
  job_ = &jobs.start(scope, std::move(job));
}

Task<Status> MissedPushes::retry() {
  const auto layout = topology_.layout();
  std::erase_if(missed_, [&](const auto& one) {
    return !layout->member(one.first) && !layout->gateway(one.first);
  });
  const std::map<NodeId, Missed> before = missed_;
  std::vector<NodeId> alive;
  for (const auto& [node, missed] : before)
    if (topology_.alive(node)) alive.push_back(node);
  const auto sent = co_await ask_each<Status>(std::move(alive), send_all_);
  for (const NodeId& node : sent.who([](const Status& done) { return done.has_value(); }))
    if (missed_.at(node).pushes == before.at(node).pushes) missed_.erase(node);
  co_return Status();  // by_node() reports the rest
}

}  // namespace covey
