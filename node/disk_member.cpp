#include "node/disk_member.h"

#include <algorithm>
#include <map>

#include "admin/classes_api.h"
#include "base/async/backoff.h"
#include "base/core/log.h"
#include "base/core/text.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

constexpr Backoff kDefaultClassesRetry{std::chrono::milliseconds(50), std::chrono::minutes(1)};
constexpr Duration kDefaultClassesWithin = std::chrono::seconds(5);

Task<Status> code_unset_classes(StorageClasses& classes, ControlTables& tables,
                                TimePoint deadline) {
  const auto is_set = [&classes](std::string_view name) { return classes.is_set(name); };
  if (std::ranges::all_of(kStorageClasses, is_set)) co_return Status();
  CO_TRY_STATUS(co_await tables.confirm(deadline));
  const StorageProfile coded{.coded = true};
  for (const std::string_view name : kStorageClasses) {
    if (is_set(name)) continue;
    CO_TRY_STATUS(co_await classes.set(std::string(name), coded, deadline));
  }
  co_return Status();
}

}  // namespace

Task<bool> wait_for_bootstrap_turn(const SupervisorLink& link, const Topology& topology,
                                   Clock& clock, Scope& scope) {
  while (!scope.stop_requested() && !link.is_serving()) {
    const auto layout = topology.layout();
    const bool has_all_disks = !layout->joint() && layout->current.members.size() >= link.disks();
    if ((!link.is_new() || has_all_disks) && link.try_lock()) co_return !link.is_serving();
    (void)co_await scope.sleep(clock, std::chrono::milliseconds(20));
  }
  co_return false;
}

Task<void> code_classes_by_default(const SupervisorLink& link, const Topology& topology,
                                   StorageClasses& classes, ControlTables& tables, Clock& clock,
                                   Scope& scope) {
  for (uint32_t tries = 0; link.disks() >= kCopiesDefault && !scope.stop_requested(); ++tries) {
    Status coded = check_erasure_level(topology);
    if (coded)
      coded = co_await code_unset_classes(classes, tables, clock.after(kDefaultClassesWithin));
    if (coded) co_return;
    log_debug("cannot enable erasure coding yet: {}", to_string(coded.error()));
    (void)co_await scope.sleep(clock, kDefaultClassesRetry.pause(tries));
  }
}

void add_disk_states(const std::vector<DiskState>& states, std::vector<NodeView>& nodes) {
  for (NodeView& node : nodes) {
    const auto state = std::ranges::find(states, node.name, &DiskState::name);
    if (state != states.end()) node.disk = state->path, node.disk_error = state->error;
  }
}

std::vector<Problem> disk_set_problems(const std::vector<DiskState>& states,
                                       const LayoutState* layout) {
  std::vector<Problem> problems;
  std::map<std::string, std::vector<std::string>> paths_by_device;
  for (const DiskState& state : states) {
    if (!state.device.empty()) paths_by_device[state.device].push_back(state.path);
    if (!layout || !state.is_listed || state.error.empty() ||
        std::ranges::count(layout->current.members, state.name, &Member::name) > 0)
      continue;
    problems.push_back({.kind = "disk-unused",
                        .disk = state.path,
                        .what = state.path + " is not in use: " + state.error,
                        .over = state.path + " is usable now"});
  }
  for (const auto& [device, paths] : paths_by_device) {
    if (paths.size() < 2) continue;
    problems.push_back({.kind = kSharedDevice,
                        .disk = paths.front(),
                        .what = joined(paths) + " are on the same device",
                        .means = "if that device fails, objects may be lost",
                        .next = {"put each directory on a separate disk"}});
  }
  return problems;
}

}  // namespace covey
