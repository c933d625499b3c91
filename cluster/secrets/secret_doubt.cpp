#include "cluster/secrets/secret_doubt.h"

#include <algorithm>

#include "base/core/node_names.h"

namespace covey {
namespace {

constexpr Duration kBelievedFor = std::chrono::seconds(20);  // it is asked every 5 s
constexpr size_t kOutdatedMax = 64;

Problem outdated(const std::string& node) {
  Problem problem;
  problem.kind = kOutdatedSecret, problem.severity = Severity::kBroken, problem.node = node;
  problem.over = "node " + node + " has the current cluster secret";
  return problem;
}

}  // namespace

void SecretDoubt::ask(std::vector<Address> others) {
  asked_ = std::move(others);
  if (asked_.empty()) refused_by_.clear();
}

void SecretDoubt::answered(const Address& by, bool same, TimePoint now) {
  if (std::find(asked_.begin(), asked_.end(), by) == asked_.end()) return;
  if (same)
    refused_by_.clear();
  else
    refused_by_ = by.str(), refused_at_ = now;
}

void SecretDoubt::asked_by(const NodeId& member, TimePoint now) {
  std::erase_if(outdated_, [now](const auto& one) { return now - one.second > kBelievedFor; });
  if (outdated_.size() < kOutdatedMax || outdated_.contains(member)) outdated_[member] = now;
}

std::vector<Problem> SecretDoubt::problems(const std::string& self, bool was_member,
                                           TimePoint now) const {
  std::vector<Problem> problems;
  if (!refused_by_.empty() && now - refused_at_ <= kBelievedFor) {
    Problem problem = outdated(self);
    problem.what = was_member
                       ? "node " + self +
                             " has an outdated cluster secret, because the secret was rotated "
                             "while the node was offline"
                       : "node " + self + " does not have the same cluster secret as the node at " +
                             refused_by_;
    problem.means = "the other nodes ignore it; its data is preserved";
    problem.next = {"create an invitation on another node: covey invite",
                    "rejoin on " + self + ", which preserves its data: covey join TOKEN"};
    problem.refuses_reads = problem.refuses_writes = true;
    problems.push_back(std::move(problem));
  }
  for (const auto& [node, asked] : outdated_) {
    if (now - asked > kBelievedFor) continue;
    const std::string name = node_name(node);
    Problem problem = outdated(name);
    problem.what = "node " + name +
                   " is running with an outdated cluster secret, because the secret was rotated "
                   "while the node was offline";
    problem.means = "the other nodes ignore it; its data is preserved";
    problem.next = {"create an invitation: covey invite",
                    "rejoin on " + name + ", which preserves its data: covey join TOKEN"};
    problems.push_back(std::move(problem));
  }
  return problems;
}

}  // namespace covey
