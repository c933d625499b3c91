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
  if (node.answers) return node.rolled_back ? "rolled back" : "answers";
  if (!node.silent_ms) return "not heard of since this node started";
  return "silent; last heard of " + human_ago(*node.silent_ms);
}

// The names of the nodes whose `flag` has this value, as arguments of a command.
std::string names_of(const api::RecoveryPlan& plan, bool api::RecoveryNode::*flag, bool value) {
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
               node.lost                            ? "to be given up"
               : node.newest && has_rollbacks(plan) ? "newest"
                                                    : ""});
  fmt::print("{}\n", table.str());
}

void print_rollback_losses(const api::RecoveryPlan& plan) {
  fmt::print(
      "Each partition continues from its newest data replica. What is lost:\n"
      "- everything that was written after the backup or snapshot of that replica; objects that "
      "were deleted since then return\n"
      "- earlier writes that this replica had missed, for example while it was offline\n");
  if (plan.coded)
    fmt::print(
        "! objects that were written and erasure-coded between two backups, so that only one node "
        "has a part of them; covey status then names them\n");
  fmt::print("The older nodes keep their IDs and blocks, and fetch the newer metadata.\n\n");
}

void print_recovery_losses(const api::RecoveryPlan& plan) {
  const std::string lost = names_of(plan, &api::RecoveryNode::lost, true);
  const uint64_t all = plan.remains.partitions, gone = plan.remains.partitions_gone;
  fmt::print("What is lost if the cluster goes on without {}:\n", lost);
  if (gone > 0)
    fmt::print(
        "! everything in {} of {} partitions, about {} % of all objects: no other node has a "
        "copy\n",
        gone, all, (gone * 100 + all - 1) / all);
  if (const uint64_t names = plan.remains.partitions_without_bodies; names > 0)
    fmt::print(
        "! the objects above 4 KiB in {} of {} partitions: only the arbiter is left, which has "
        "names without bodies\n",
        names, all);
  const uint64_t some = plan.remains.partitions_without_quorum;
  if (some > 0 && plan.coded)
    fmt::print("! all coded objects in {} of {} partitions: one box has only half of each\n", some,
               all);
  if (some > 0)
    fmt::print(
        "- in {} of {} partitions: the writes that only the lost nodes had, normally those of "
        "their last moments\n",
        some, all);
  for (const api::RecoveryNode& node : plan.nodes)
    if (uint64_t behind = node.partitions_behind.value_or(0); behind > 0)
      fmt::print(
          "- also older writes, where {} had not caught up: it has not compared {} partitions "
          "since another node was away\n",
          node.name, behind);
  fmt::print(
      "Everything else is served again. If a box that was given up comes back, it is refused and "
      "keeps its data.\n\n");
}

int print_plan(const api::RecoveryPlan& plan, const api::LostNodes& nodes) {
  print_recovery_nodes(plan);
  if (nodes.lost.empty() && !has_rollbacks(plan)) {
    const std::string silent = names_of(plan, &api::RecoveryNode::answers, false);
    if (silent.empty()) {
      fmt::print("every node answers: nothing has to be given up\n");
      return kExitOk;
    }
    fmt::print(
        "Start the silent nodes first: a node that comes back brings all its data. Do they run "
        "already? Then covey status says how they find this one.\n"
        "What would be lost without them: covey recover {}\n",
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
      "A box that still runs, at another address perhaps, is not lost: covey status says what "
      "brings it back.\n"
      "Giving boxes up cannot be taken back. How many boxes are lost for good? ");
  std::fflush(stdout);
  char line[32] = {};
  if (!std::fgets(line, sizeof line, stdin)) return false;
  std::string answer(line);
  while (!answer.empty() && answer.back() <= ' ') answer.pop_back();
  return answer == std::to_string(count);
}

void print_read_only(const api::Remains& begun) {
  fmt::print(
      "this node answers reads from the remaining copies, and refuses writes, until enough other "
      "nodes are back\n");
  if (uint64_t gone = begun.partitions_gone; gone > 0)
    fmt::print("! {} of {} partitions have no copy here or on a node that answers\n", gone,
               begun.partitions);
  if (uint64_t names = begun.partitions_without_bodies; names > 0)
    fmt::print(
        "! in {} of {} partitions only the arbiter answers, which has names without bodies\n",
        names, begun.partitions);
  fmt::print(
      "the last writes before the other nodes fell silent may be missing\nnext: run this on every "
      "other node that clients use, and start the silent nodes\n");
}

Exit continue_from_newest(const Cli& cli, bool accept_loss) {
  if (!accept_loss) {
    fmt::print(
        "If a later state of the nodes still exists, restore that instead.\n"
        "To continue from this one: covey recover --accept-loss\n");
    return kExitOk;
  }
  TRY(const api::Recovered done, cli.ask(api::kRecover, api::LostNodes()));
  fmt::print("the cluster continues as {}\nKeep the backups until covey status is healthy.\n",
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
        "Does any of these boxes still run, at another address perhaps? Then nothing has to be "
        "lost: see `next` in covey status.\n"
        "Only if they are gone for good: covey recover {}--accept-loss\n",
        named);
    return kExitOk;
  }
  if (!count_confirmed(std::ranges::count_if(plan.nodes, &api::RecoveryNode::lost)))
    return fail(ErrorCode::kCancelled, "nothing was changed");
  TRY(const api::Recovered done, cli.ask(api::kRecover, nodes));
  fmt::print(
      "the cluster goes on without {}, as {}\n"
      "next: covey status; then covey invite, to add boxes for new copies\n",
      names_of(plan, &api::RecoveryNode::lost, true), done.cluster);
  return kExitOk;
}

}  // namespace

void add_recover_command(Command root) {
  auto& options = root.arguments<RecoverOptions>();
  root.add("recover",
           "as a last resort, continue with the remaining nodes after most nodes are permanently "
           "lost, or from the newest node after several were restored from backups. Without "
           "--accept-loss, only show what would be lost",
           run_recover, options)
      .example("covey recover --read-only\n  covey recover node2 node3")
      .json()
      .option("node", options.nodes.lost, "the lost nodes, by name, address or ID")
      .option("--read-only", options.read_only,
              "serve reads on this node from the remaining copies until enough nodes return; no "
              "data is discarded")
      .excludes("node")
      .option(
          "--accept-loss", options.accept_loss,
          "continue, and abandon data that was stored only on the lost nodes or after the backups");
}

}  // namespace covey
