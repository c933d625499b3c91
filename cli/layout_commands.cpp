// node and layout: which nodes hold the data, and changes of that.
#include <unistd.h>
#include <algorithm>

#include "base/core/limits.h"
#include "cli/commands.h"
#include "cli/node_table.h"
#include "cli/print.h"

namespace covey {
namespace {

constexpr int kPollMs = 500;

struct LayoutOptions {
  api::LayoutEdit edit;
  bool no_wait = false;
};

// Shows the progress of the change until it ends.
Status watch_change(const Cli& cli) {
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  std::string last;
  for (;;) {
    TRY(const api::LayoutState layout, cli.ask(api::kGetLayout));
    if (!layout.next) break;
    const std::string line = change_progress(layout.change.value_or(api::LayoutChange{}));
    if (line != last && terminal) fmt::print(stderr, "\r\033[K{}", line);
    if (line != last && !terminal) fmt::print(stderr, "{}\n", line);
    std::fflush(stderr);
    last = line;
    ::usleep(kPollMs * 1000);
  }
  if (terminal && !last.empty()) fmt::print(stderr, "\n");
  return {};
}

// An earlier release would ignore the field, and make another change.
Status check_supports_tolerance(const api::LayoutState& layout, const api::LayoutEdit& edit) {
  if (edit.tolerate == 0 || layout.current.tolerate != 0) return {};
  return fail(ErrorCode::kNotImplemented,
              "the node is running a release that does not support --tolerate; upgrade all nodes");
}

Exit report_tolerance(const Cli& cli, uint64_t wanted) {
  TRY(const api::LayoutState layout, cli.ask(api::kGetLayout));
  if (layout.current.tolerate != wanted) {
    fmt::print(stderr, "covey: the change was reverted; see `covey status`\n");
    return kExitFailed;
  }
  fmt::print("the cluster is set to tolerate {}\n", human_count(wanted, "failure"));
  if (wanted == 2)
    fmt::print(
        "`covey status` reports \"tolerates 2 failures\" once all data is converted and "
        "verified\n");
  else if (layout.current.copies > kCopiesDefault)
    fmt::print(
        "erasure-coded objects are being converted to 2+1; two replicas are dropped afterwards\n");
  return kExitOk;
}

// Makes a change, after waiting for one that is under way. `report` says what became of its nodes.
Exit change_layout(const Cli& cli, LayoutOptions options,
                   Exit (*report)(const Cli&, const api::LayoutPlan&)) {
  TRY(const api::LayoutState layout, cli.ask(api::kGetLayout));
  TRY_STATUS(check_supports_tolerance(layout, options.edit));
  // The command may be repeated after an interruption.
  if (options.edit.tolerate != 0 && options.edit.remove.empty() && options.edit.add.empty() &&
      options.edit.tolerate == layout.next.value_or(layout.current).tolerate) {
    if (options.no_wait) return kExitOk;
    TRY_STATUS(watch_change(cli));
    return report_tolerance(cli, options.edit.tolerate);
  }
  // The node accepts a plan during another change only if it restores lost copies.
  if (layout.next && !cli.ask(api::kPlanLayout, options.edit)) {
    fmt::print(stderr, "waiting for another layout change to finish:\n");
    TRY_STATUS(watch_change(cli));
  }
  TRY(const api::LayoutPlan plan, cli.ask(api::kPlanLayout, options.edit));
  if (!options.edit.accepted && !plan.dangers.empty()) {
    for (const std::string& line : plan.what) fmt::print(stderr, "{}\n", line);
    for (const std::string& line : plan.dangers) fmt::print(stderr, "! {}\n", line);
    if (!confirmed()) return kExitFailed;
    options.edit.accepted = true;
  }
  TRY_STATUS(cli.ask(api::kApplyLayout, options.edit));
  if (options.no_wait) return kExitOk;
  TRY_STATUS(watch_change(cli));
  if (options.edit.tolerate != 0) return report_tolerance(cli, options.edit.tolerate);
  return report ? report(cli, plan) : kExitOk;
}

// REQUIRES: the plan adds nodes or removes nodes, not both.
Exit report_members(const Cli& cli, const api::LayoutPlan& plan) {
  TRY(const api::LayoutState layout, cli.ask(api::kGetLayout));
  const bool adds = !plan.add.empty();
  int code = kExitOk;
  for (const api::Named& node : adds ? plan.add : plan.remove) {
    // By id, since two nodes may have the same name.
    const bool is_member =
        std::ranges::count(layout.current.members, node.id, &api::Member::id) > 0;
    const bool is_gateway = std::ranges::count(layout.gateways, node.id, &api::Named::id) > 0;
    if ((is_member || is_gateway) == adds) {
      fmt::print("{} {}\n", node.name,
                 !adds       ? "was removed"
                 : is_member ? "is now a member"
                             : "is now a gateway");
      continue;
    }
    fmt::print(stderr, "covey: {}: the change was reverted; see `covey status`\n", node.name);
    code = kExitFailed;
  }
  const auto gives_up = [](const api::PlannedMoves& node) { return node.partitions_out > 0; };
  if (code == kExitOk && !adds && std::ranges::any_of(plan.nodes, gives_up))
    fmt::print(
        "the data has been copied to the remaining nodes; before shutting down a removed node, "
        "wait until `covey status` no longer shows it handing over data\n");
  return code;
}

Exit run_node_list(const Cli& cli) {
  TRY(const api::ClusterStatus status, cli.ask(api::kGetStatus));
  cli.json ? print_json(status.nodes)
           : fmt::print("{}", detailed_node_table(status.nodes, Screen::of_standard_output()));
  return kExitOk;
}

void print_node_check(const api::NodeCheck& check) {
  const bool are_two = !check.with.empty();
  const char* these = are_two ? "these nodes" : "this node";
  fmt::print("{}: {}\n", are_two ? check.node + " and " + check.with : check.node,
             check.safe ? "safe to shut down" : fmt::format("DO NOT shut down {} now", these));
  for (const std::string& reason : check.reasons) fmt::print("  {}\n", reason);
  if (!check.member) return;
  const uint64_t held = check.member->partitions, unverified = check.member->unverified;
  if (held > 0)
    fmt::print("without {}, {} would have {}, and {} of them could not tolerate another failure\n",
               these, human_count(held, "partition"),
               are_two ? "fewer replicas" : "one less replica", check.member->no_further_failure);
  if (const uint64_t alone = check.member->with_one_copy; alone > 0)
    fmt::print(
        "existing objects in {} would have only one copy; new objects would also be stored on the "
        "arbiter\n",
        human_count(alone, "partition"));
  if (held > unverified)
    fmt::print("the other replicas of {} were verified within the last {} s\n",
               human_count(held - unverified, "partition"), check.member->verified_within_s);
  if (unverified > 0)
    fmt::print("{}: a replica on another node has not been verified since that node started\n",
               human_count(unverified, "partition"));
  // A sample misses single bad blocks, so the scrub's age is the rest of the evidence.
  for (const api::SampledNode& other : check.others) {
    const std::string scrub = other.scrubbed_ago_ms ? human_ago(*other.scrubbed_ago_ms) : "unknown";
    fmt::print("{}: {}; last complete scrub: {}\n", other.name,
               other.sampled ? "disks passed a spot check" : "disks not verified", scrub);
  }
}

Exit run_node_check(const Cli& cli, const api::NodesToCheck& request) {
  TRY(const api::NodeCheck check, cli.ask(api::kCheckNode, request));
  if (check.with.empty() != request.with.empty())
    return fail(ErrorCode::kNotImplemented,
                "the node is running a release that checks only one node at a time; upgrade it");
  cli.json ? print_json(check) : print_node_check(check);
  return check.safe ? kExitOk : kExitFailed;
}

void print_layout(const char* which, const api::Layout& layout) {
  fmt::print("{} layout, version {}: {} of {} partitions\n", which, layout.version,
             copies_text(layout.copies, layout.object_copies), layout.partitions);
  TextTable table({"NODE", "ID", "ZONE", "CAPACITY", "PARTITIONS", "FIRST REPLICA"});
  for (const api::Member& member : layout.members)
    table.add({member.name, member.id.substr(0, 8), member.zone,
               human_size(member.capacity_bytes) + (member.arbiter ? ", arbiter" : ""),
               std::to_string(member.partitions), std::to_string(member.first_in)});
  fmt::print("{}", table.str());
}

void print_layouts(const api::LayoutState& state) {
  print_layout("current", state.current);
  if (state.next) print_layout("next", *state.next);
  for (const api::Named& gateway : state.gateways)
    fmt::print("gateway {} ({})\n", gateway.name, gateway.id.substr(0, 8));
}

Exit run_layout_plan(const Cli& cli, const api::LayoutEdit& request) {
  if (request.tolerate != 0) {
    TRY(const api::LayoutState layout, cli.ask(api::kGetLayout));
    TRY_STATUS(check_supports_tolerance(layout, request));
  }
  TRY(const api::LayoutPlan plan, cli.ask(api::kPlanLayout, request));
  if (cli.json) return print_json(plan), kExitOk;
  for (const std::string& line : plan.what) fmt::print("{}\n", line);
  fmt::print("{} to move, about {}\n\n",
             human_count(plan.partition_copies_to_move, "partition replica", "partition replicas"),
             human_size(plan.bytes_to_move));
  TextTable table({"NODE", "PARTITIONS IN", "OUT", "BYTES IN", "OUT"});
  for (const api::PlannedMoves& node : plan.nodes)
    table.add({node.name, std::to_string(node.partitions_in), std::to_string(node.partitions_out),
               human_size(node.bytes_in), human_size(node.bytes_out)});
  fmt::print("{}", table.str());
  for (const std::string& line : plan.problems) fmt::print("! {}\n", line);
  for (const std::string& line : plan.dangers) fmt::print("! {}\n", line);
  return plan.problems.empty() ? kExitOk : kExitFailed;
}

Exit run_layout_revert(const Cli& cli) {
  TRY_STATUS(cli.ask(api::kRevertLayout));
  fmt::print("reverted the layout change\n");
  return kExitOk;
}

Exit run_layout_show(const Cli& cli) { return cli.show(api::kGetLayout, {}, print_layouts); }

void add_change_options(Command command, LayoutOptions& options) {
  command.json_after(run_layout_show)
      .option("--no-wait", options.no_wait, "do not wait for the change to complete")
      .option(
          "--yes", options.edit.accepted,
          "skip confirmation, even if fewer copies would remain or a disk would be nearly full");
}

}  // namespace

std::string change_progress(const api::LayoutChange& change) {
  if (!change.progress)
    return "waiting for the coordinator node; `covey status` shows which nodes are online";
  const api::ChangeProgress& progress = *change.progress;
  const uint64_t left = progress.left_ms;
  std::string line = fmt::format(
      "{} of {} partition replicas moved ({} of {}), {} of {} partitions synchronized{}",
      progress.partition_copies_moved, progress.partition_copies_to_move,
      human_size(progress.bytes_moved), human_size(progress.bytes_to_move),
      progress.partitions_settled, progress.partitions_to_settle,
      left > 0 ? fmt::format(", about {} s left", left / 1000 + 1) : "");
  std::string nodes;
  for (const api::NodeProgress& node : progress.nodes) {
    const uint64_t copies = node.partitions - node.partitions_done;
    const std::string why = node.away ? "not responding" : node.error;
    if (copies == 0 && why.empty()) continue;
    nodes += fmt::format("{}{} ({}{}{})", nodes.empty() ? "" : ", ", node.name,
                         copies > 0 ? human_count(copies, "replica") + " to fetch" : "",
                         copies > 0 && !why.empty() ? "; " : "", why);
  }
  if (!nodes.empty()) line += "; waiting for " + nodes;
  if (!progress.waits.empty()) line += "; " + progress.waits;
  return line;
}

void add_node_commands(Command root) {
  Command node = root.group("node", "manage the nodes of the cluster");
  node.add("list", "list the nodes discovered through gossip", run_node_list).json();
  auto& options = root.arguments<LayoutOptions>();
  auto add_change = [&](const char* name, const char* help, std::vector<std::string>& nodes) {
    Command command = node.add(name, help, change_layout, options, report_members);
    command.option("node", nodes, "the nodes, by name, address or ID").required();
    add_change_options(command, options);
    return command;
  };
  add_change("remove",
             "remove running or failed nodes after replicating their data to the other nodes",
             options.edit.remove)
      .example("covey node remove node4 node5");
  add_change("drain", "remove running nodes, like `covey node remove`", options.edit.remove)
      .example("covey node drain node4");
  add_change("add", "add previously removed nodes back to the cluster", options.edit.add);
  auto& check = root.arguments<api::NodesToCheck>();
  node.add("check",
           "check whether one or two nodes can be shut down safely; exits with status 0 if so",
           run_node_check, check)
      .example("covey node check node4 node5")
      .json()
      .option("node", check.node, "the node, by name, address or ID")
      .required()
      .option("second", check.with, "a second node that would be offline at the same time");
}

void add_layout_commands(Command root) {
  Command layout = root.group("layout", "manage the placement of data on nodes");
  layout.add("show", "show members, zones and partitions", run_layout_show).json();
  auto& options = root.arguments<LayoutOptions>();
  Command plan = layout.add("plan", "preview the data movement that a change would cause",
                            run_layout_plan, options.edit);
  plan.example("covey layout plan --remove node4\n  covey layout plan --tolerate 2").json();
  Command apply = layout.add(
      "apply",
      "start the change shown by `plan`: new nodes, zone and capacity changes, and rebalancing",
      [&options](const Cli& cli) { return change_layout(cli, options, nullptr); });
  for (Command command : {plan, apply})
    command.option("--remove", options.edit.remove, "remove this node (repeatable)")
        .option("--add", options.edit.add, "add this previously removed node (repeatable)")
        .option("--tolerate", options.edit.tolerate,
                "the number of node failures to survive: 1, or 2 with five or more data nodes", 2);
  add_change_options(apply, options);
  layout.add("revert", "revert the change in progress", run_layout_revert)
      .json_after(run_layout_show);
}

}  // namespace covey
