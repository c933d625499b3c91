#include "admin/self_healing_api.h"

#include <fmt/format.h>

#include "base/core/human.h"
#include "proto/protocol.h"

namespace covey {
namespace {

constexpr uint64_t kHealingDelaySecondsMin = 60;
constexpr uint64_t kHealingDelaySecondsMax = uint64_t{365} * 24 * 3600;

Problem healing_note(const std::string& node, std::string what) {
  Problem problem;
  problem.kind = "self-healing", problem.severity = Severity::kNote, problem.node = node;
  problem.what = std::move(what);
  return problem;
}

Problem outage_problem(const SelfHealing::Outage& outage) {
  if (!outage.obstacle.empty()) {
    Problem problem = healing_note(
        outage.name,
        fmt::format("self-healing cannot remove node {}: {}", outage.name, outage.obstacle));
    problem.severity = Severity::kWarning;
    return problem;
  }
  const bool is_due = outage.remaining == Duration(0);
  Problem problem = healing_note(
      outage.name,
      fmt::format("self-healing will remove node {} {} and restore its copies on the other nodes",
                  outage.name, is_due ? "now" : "in " + human_span(ms_of(outage.remaining))));
  problem.next = {"if the outage is planned: covey self-healing pause"};
  return problem;
}

}  // namespace

SelfHealingApi::SelfHealingApi(AdminRegistry& admin, const AdminCore& core, const Cluster& cluster)
    : core_(core), cluster_(cluster) {
  admin.on(api::kGetSelfHealing, &SelfHealingApi::show, this);
  admin.on(api::kEnableSelfHealing, &SelfHealingApi::enable, this);
  admin.on(api::kDisableSelfHealing, &SelfHealingApi::set_delay, this, std::chrono::seconds(0));
  admin.on(api::kPauseSelfHealing, &SelfHealingApi::pause, this, true);
  admin.on(api::kResumeSelfHealing, &SelfHealingApi::pause, this, false);
  admin.problems.emplace_back([this] { return problems(); });
}

api::SelfHealingState SelfHealingApi::show() const {
  const SelfHealingSetting setting = cluster_.self_healing().setting();
  api::SelfHealingState shown{.on = setting.delay.count() > 0,
                              .delay_s = static_cast<uint64_t>(setting.delay.count()),
                              .paused = setting.paused};
  for (const EvictedNode& node : cluster_.layout()->evicted)
    shown.removed.push_back({node.id.hex(), node.name});
  return shown;
}

Task<Result<api::SelfHealingState>> SelfHealingApi::enable(api::SelfHealingDelay request) {
  if (request.delay_s < kHealingDelaySecondsMin || request.delay_s > kHealingDelaySecondsMax)
    co_return fail(ErrorCode::kInvalid, "the delay must be between 1 minute and 365 days");
  co_return co_await set_delay(std::chrono::seconds(request.delay_s));
}

Task<Result<api::SelfHealingState>> SelfHealingApi::set_delay(std::chrono::seconds delay) {
  CO_TRY_STATUS(check_level(core_.topology, kSelfHealingLevel, "self-healing"));
  CO_TRY_STATUS(co_await set_self_healing_delay(core_.accounts.tables(), delay, core_.soon()));
  co_return show();
}

Task<Result<api::SelfHealingState>> SelfHealingApi::pause(bool paused) {
  CO_TRY_STATUS(check_level(core_.topology, kSelfHealingLevel, "self-healing"));
  CO_TRY_STATUS(co_await pause_self_healing(core_.accounts.tables(), paused, core_.soon()));
  co_return show();
}

Problem SelfHealingApi::evicted_problem(const EvictedNode& node) const {
  const SelfHealing& healing = cluster_.self_healing();
  const bool is_online = cluster_.alive(node.id);
  Problem problem =
      healing_note(node.name, fmt::format("self-healing removed node {}, which is {}", node.name,
                                          is_online ? "online again" : "still offline"));
  if (!healing.setting().is_active()) {
    problem.means = "it does not rejoin while self-healing is off or paused";
    if (is_online) problem.next = {"to add it now: covey node add " + node.name};
  } else if (is_online) {
    const std::string obstacle = healing.obstacle_of(node.id);
    problem.means = obstacle.empty() ? "it will rejoin" : "it cannot rejoin yet: " + obstacle;
  } else {
    problem.means = "it will rejoin when it returns";
  }
  if (!is_online)
    problem.next = {fmt::format("if {0} is permanently lost: covey node remove {0}", node.name)};
  return problem;
}

// Only the leader acts, so only its view is reported.
std::vector<Problem> SelfHealingApi::problems() const {
  if (!cluster_.roster().leads()) return {};
  const auto state = cluster_.layout();
  const SelfHealingSetting setting = cluster_.self_healing().setting();
  std::vector<Problem> list;
  if (setting.delay.count() > 0 && setting.paused) {
    list.push_back(healing_note("", "self-healing is paused"));
    list.back().next = {"after the maintenance: covey self-healing resume"};
  }
  for (const SelfHealing::Outage& outage : cluster_.self_healing().outages())
    list.push_back(outage_problem(outage));
  for (const EvictedNode& node : state->evicted) {
    if (state->current.find(node.id) != nullptr)
      list.push_back(healing_note(node.name, "self-healing is restoring the copies of node " +
                                                 node.name + " on the other nodes"));
    else if (state->has_departed(node.id))
      list.push_back(evicted_problem(node));
  }
  return list;
}

}  // namespace covey
