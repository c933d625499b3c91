// self-healing: automatic removal of a node that stays offline.
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/terminal_text.h"
#include "config/config.h"

namespace covey {
namespace {

void print_self_healing(const api::SelfHealingState& state) {
  if (!state.on)
    fmt::print("self-healing is off\n");
  else if (state.paused)
    fmt::print(
        "self-healing is paused, but a layout change in progress continues; to resume: covey "
        "self-healing resume\n");
  else
    fmt::print(
        "self-healing is on: after a node has been offline for {}, its copies are restored on the "
        "other nodes\n",
        human_span(static_cast<int64_t>(state.delay_s) * 1000));
  for (const api::Named& node : state.removed)
    fmt::print("removed: {} ({})\n", terminal_text(node.name), node.id.substr(0, 8));
}

Exit run_self_healing_on(const Cli& cli, const std::string& after) {
  const auto delay = parse_duration(after);
  if (!delay)
    return usage_error("invalid value for --after: expected a duration such as 30m, 12h or 2d");
  return cli.show(api::kEnableSelfHealing, {static_cast<uint64_t>(delay->count())},
                  print_self_healing);
}

}  // namespace

void add_self_healing_commands(Command root) {
  Command group = root.group("self-healing", "restore the copies of a failed node automatically");
  auto& after = root.arguments<std::string>();
  group.add("on", "enable self-healing, or change its delay", run_self_healing_on, after)
      .json()
      .example("covey self-healing on --after 12h")
      .option("--after", after, "how long a node must be offline, from 1m to 365d")
      .required();
  group
      .add("off", "disable self-healing (the default)",
           showing(api::kDisableSelfHealing, print_self_healing))
      .json();
  group
      .add("pause", "suspend self-healing during maintenance",
           showing(api::kPauseSelfHealing, print_self_healing))
      .json();
  group
      .add("resume", "end the pause; the delay starts again",
           showing(api::kResumeSelfHealing, print_self_healing))
      .json();
  group
      .add("show", "show the setting, and the nodes that self-healing has removed",
           showing(api::kGetSelfHealing, print_self_healing))
      .json();
}

}  // namespace covey
