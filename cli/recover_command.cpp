// recover: going on without nodes that are lost for good, or from the newest of restored nodes.
#include <unistd.h>
#include <algorithm>
#include <cstdio>

#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

struct RecoverOptions {
  api::LostNodes nodes;
  bool read_only = false, accept_loss = false;
};

std::string answer_state(const api::RecoveryNode& node) {
  if (node.answers) return node.rolled_back ? "rolled back" : "online";
  if (!node.silent_ms) return "not seen since this node started";
  return "unreachable; last seen " + human_ago(*node.silent_ms);
}

// The names of the nodes whose `flag` has this value, as arguments of a command.
std::string names_of(const api::RecoveryPlan& plan, bool api::RecoveryNode::* flag, bool value) {
  std::string names;
  for (const api::RecoveryNode& node : plan.nodes)
    if (node.*flag == value) names += (names.empty() ? "" : " ") + node.name;
  return names;
}

bool has_rollbacks(const api::RecoveryPlan& plan) {
  return std::ranges::any_of(plan.nodes, &api::RecoveryNode::rolled_back);
}

void print_recovery_nodes(const api::RecoveryPlan& plan) {
  TextTable table({"NODE", "ID", "STATE", ""});
  for (const api::RecoveryNode& node : plan.nodes)
    table.add({node.name, node.id.substr(0, 8), answer_state(node),
               node.lost                            ? "to be abandoned"
               : node.newest && has_rollbacks(plan) ? "newest"
                                                    : ""});
  fmt::print("{}\n", table.str());
}

void print_rollback_losses(const api::RecoveryPlan& plan) {
  fmt::print(
      "Each partition will be recovered from its most recent data replica. The following will be "
      "lost:\n- everything written after that replica's backup or snapshot; objects deleted since "
      "then will reappear\n- earlier writes that the replica had missed, for example while it was "
      "offline\n");
  if (plan.coded)
    fmt::print(
        "! objects that were written and erasure-coded between two backups, because too few shards "
        "of each remain; `covey status` will list them\n");
  fmt::print(
      "Nodes with older data will keep their IDs and blocks, and fetch the newer metadata.\n\n");
}

void print_recovery_losses(const api::RecoveryPlan& plan) {
  const std::string lost = names_of(plan, &api::RecoveryNode::lost, true);
  const uint64_t all = plan.remains.partitions, gone = plan.remains.partitions_gone;
  fmt::print("If the cluster continues without {}, the following will be lost:\n", lost);
  if (gone > 0)
    fmt::print(
        "! all data in {} of {} partitions (about {}% of all objects), because no other node has "
        "a copy\n",
        gone, all, (gone * 100 + all - 1) / all);
  if (const uint64_t names = plan.remains.partitions_without_bodies; names > 0)
    fmt::print(
        "! objects larger than 4 KiB in {} of {} partitions, because the only remaining replica is "
        "the arbiter, which stores only metadata\n",
        names, all);
  const uint64_t some = plan.remains.partitions_without_quorum;
  if (some > 0 && plan.coded)
    fmt::print(
        "! all erasure-coded objects in {} of {} partitions, because too few shards of each "
        "remain\n",
        some, all);
  if (some > 0)
    fmt::print(
        "- in {} of {} partitions, writes that reached only the lost nodes, usually those made "
        "just before the failure\n",
        some, all);
  for (const api::RecoveryNode& node : plan.nodes)
    if (uint64_t behind = node.partitions_behind.value_or(0); behind > 0)
      fmt::print(
          "- older writes that {} may have missed, because it has not synchronized {} since "
          "another node was offline\n",
          node.name, human_count(behind, "partition"));
  fmt::print(
      "All other data will be available again. If an abandoned node returns, the cluster will "
      "reject it, and its data will be left untouched.\n\n");
}

int print_plan(const api::RecoveryPlan& plan, const api::LostNodes& nodes) {
  print_recovery_nodes(plan);
  if (nodes.lost.empty() && !has_rollbacks(plan)) {
    const std::string silent = names_of(plan, &api::RecoveryNode::answers, false);
    if (silent.empty()) {
      fmt::print("all nodes are responding; there is nothing to recover\n");
      return kExitOk;
    }
    fmt::print(
        "First try to start the unreachable nodes, because their data becomes available again when "
        "they return. If they are already running, `covey status` explains how to reconnect "
        "them.\nTo see "
        "what would be lost without them, run: covey recover {}\n",
        silent);
    return kExitOk;
  }
  for (const std::string& problem : plan.problems) fmt::print(stderr, "! {}\n", problem);
  if (!plan.problems.empty()) return kExitFailed;
  if (has_rollbacks(plan)) print_rollback_losses(plan);
  if (!nodes.lost.empty()) print_recovery_losses(plan);
  return kExitOk;
}

// At a terminal the operator has to type how many boxes are gone: `y` is typed too easily.
bool count_confirmed(size_t count) {
  if (::isatty(STDIN_FILENO) != 1) return true;
  fmt::print(
      "A node that is still running, perhaps at another address, is not lost; `covey status` "
      "explains how to reconnect it.\nAbandoning nodes cannot be undone. To confirm, enter the "
      "number of permanently lost nodes: ");
  std::fflush(stdout);
  char line[32] = {};
  if (!std::fgets(line, sizeof line, stdin)) return false;
  std::string answer(line);
  while (!answer.empty() && answer.back() <= ' ') answer.pop_back();
  return answer == std::to_string(count);
}

void print_read_only(const api::Remains& begun) {
  fmt::print(
      "this node will serve reads from the remaining copies and reject writes until enough other "
      "nodes return\n");
  if (uint64_t gone = begun.partitions_gone; gone > 0)
    fmt::print("! {} of {} partitions cannot be read, because no reachable node has a copy\n", gone,
               begun.partitions);
  if (uint64_t names = begun.partitions_without_bodies; names > 0)
    fmt::print(
        "! for {} of {} partitions, the only reachable replica is the arbiter, which stores only "
        "their metadata\n",
        names, begun.partitions);
  fmt::print(
      "writes made just before the other nodes became unreachable may be missing\nnext: run this "
      "command on every other node that clients use, and start the unreachable nodes\n");
}

Exit continue_from_newest(const Cli& cli, bool accept_loss) {
  if (!accept_loss) {
    fmt::print(
        "If a more recent backup or snapshot of the nodes exists, restore it instead.\nTo continue "
        "from the current state, run: covey recover --accept-loss\n");
    return kExitOk;
  }
  TRY(const api::Recovered done, cli.ask(api::kRecover, api::LostNodes()));
  fmt::print(
      "the cluster has been recovered; its ID is now {}\nKeep the backups until `covey status` "
      "reports that the cluster is healthy.\n",
      done.cluster);
  return kExitOk;
}

Exit run_recover(const Cli& cli, const RecoverOptions& options) {
  if (options.read_only) return cli.show(api::kBeginReadOnly, {}, print_read_only);
  const api::LostNodes& nodes = options.nodes;
  TRY(const api::RecoveryPlan plan, cli.ask(api::kPlanRecovery, nodes));
  const bool only_asks = nodes.lost.empty() && !has_rollbacks(plan);
  if (cli.json && !options.accept_loss) {
    print_json(plan);
    return only_asks || plan.problems.empty() ? kExitOk : kExitFailed;
  }
  if (const int shown = print_plan(plan, nodes); shown != kExitOk || only_asks) return shown;
  if (nodes.lost.empty()) return continue_from_newest(cli, options.accept_loss);
  if (!options.accept_loss) {
    std::string named;
    for (const std::string& name : nodes.lost) named += name + " ";
    fmt::print(
        "If any of these nodes is still running, perhaps at another address, you may be able to "
        "avoid this loss; follow the steps shown by `covey status`.\nIf they are permanently lost, "
        "run: covey recover {}--accept-loss\n",
        named);
    return kExitOk;
  }
  if (!count_confirmed(std::ranges::count_if(plan.nodes, &api::RecoveryNode::lost)))
    return fail(ErrorCode::kCancelled, "nothing was changed");
  TRY(const api::Recovered done, cli.ask(api::kRecover, nodes));
  fmt::print(
      "the cluster has been recovered without {}; its ID is now {}\nnext: check `covey status`, "
      "then add nodes with `covey invite` to restore redundancy\n",
      names_of(plan, &api::RecoveryNode::lost, true), done.cluster);
  return kExitOk;
}

}  // namespace

void add_recover_command(Command root) {
  auto& options = root.arguments<RecoverOptions>();
  root.add("recover",
           "recover the cluster as a last resort, after most nodes have been permanently lost or "
           "several have been restored from backups. Without --accept-loss, only show what would "
           "be lost",
           run_recover, options)
      .example("covey recover --read-only\n  covey recover node2 node3")
      .json()
      .option("node", options.nodes.lost, "the lost nodes, by name, address or ID")
      .option("--read-only", options.read_only,
              "serve reads on this node from the remaining copies until enough nodes return; no "
              "data is discarded")
      .excludes("node")
      .option("--accept-loss", options.accept_loss,
              "perform the recovery, discarding data that exists only on the lost nodes or was "
              "written after the backups");
}

}  // namespace covey
