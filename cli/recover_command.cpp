// recover: going on without nodes that are lost for good.
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>

#include "cli/commands.h"

namespace covey {
namespace {

Json body_of(const CliOptions& options) {
  Json body;
  body["lost"] = options.lost;
  return body;
}

std::string answer_state(const Json& node) {
  if (flag_of(node, "answers")) return "answers";
  if (!node.contains("silent_ms")) return "not heard of since this node started";
  return "silent; last heard of " + ago_of(node, "silent_ms");
}

// The names of the nodes whose `flag` has this value, as arguments of a command.
std::string names_of(const Json& plan, const char* flag, bool value) {
  std::string names;
  for (const Json& node : plan["nodes"])
    if (flag_of(node, flag) == value) names += (names.empty() ? "" : " ") + text_of(node, "name");
  return names;
}

void print_recovery_nodes(const Json& plan) {
  TextTable table({"NODE", "ID", "STATE", ""});
  for (const Json& node : plan["nodes"])
    table.add({text_of(node, "name"), text_of(node, "id").substr(0, 8), answer_state(node),
               flag_of(node, "lost") ? "to be given up" : ""});
  fmt::print("{}\n", table.str());
}

void print_recovery_losses(const Json& plan) {
  const std::string lost = names_of(plan, "lost", true);
  const uint64_t all = number_of(plan, "partitions"), gone = number_of(plan, "partitions_gone");
  fmt::print("What is lost if the cluster goes on without {}:\n", lost);
  if (gone > 0)
    fmt::print(
        "! everything in {} of {} partitions, about {} % of all objects: no other node has a "
        "copy\n",
        gone, all, (gone * 100 + all - 1) / all);
  const uint64_t some = number_of(plan, "partitions_without_quorum");
  if (some > 0 && flag_of(plan, "coded"))
    fmt::print("! all coded objects in {} of {} partitions: one box has only half of each\n", some,
               all);
  if (some > 0)
    fmt::print(
        "- in {} of {} partitions: the writes that only the lost nodes had, normally those of "
        "their last moments\n",
        some, all);
  for (const Json& node : plan["nodes"])
    if (uint64_t behind = number_of(node, "partitions_behind"); behind > 0)
      fmt::print(
          "- also older writes, where {} had not caught up: it has not compared {} partitions "
          "since another node was away\n",
          text_of(node, "name"), behind);
  fmt::print(
      "Everything else is served again. If a box that was given up comes back, it is refused and "
      "keeps its data.\n\n");
}

int print_plan(const Json& plan, const CliOptions& options) {
  print_recovery_nodes(plan);
  if (options.lost.empty()) {
    const std::string silent = names_of(plan, "answers", false);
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
  for (const Json& problem : plan["problems"])
    fmt::print(stderr, "! {}\n", problem.get<std::string>());
  if (!plan["problems"].empty()) return kExitFailed;
  print_recovery_losses(plan);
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

int read_only(const CliOptions& options) {
  int code = kExitOk;
  Json begun = request(options, "POST", "/v1/layout/read-only", Json::object(), code);
  if (code != kExitOk) return code;
  if (options.json) {
    fmt::print("{}\n", begun.dump(2));
    return code;
  }
  fmt::print(
      "this node answers reads from the remaining copies, and refuses writes, until enough other "
      "nodes are back\n");
  if (uint64_t gone = number_of(begun, "partitions_gone"); gone > 0)
    fmt::print("! {} of {} partitions have no copy here or on a node that answers\n", gone,
               number_of(begun, "partitions"));
  fmt::print(
      "the last writes before the other nodes fell silent may be missing\nnext: run this on every "
      "other node that clients use, and start the silent nodes\n");
  return code;
}

}  // namespace

int run_recover(const CliOptions& options) {
  if (options.read_only) return read_only(options);
  int code = kExitOk;
  Json plan = request(options, "POST", "/v1/layout/recovery", body_of(options), code);
  if (code != kExitOk) return code;
  if (options.json && !options.accept_loss) {
    fmt::print("{}\n", plan.dump(2, ' ', false, Json::error_handler_t::replace));
    return options.lost.empty() || plan["problems"].empty() ? kExitOk : kExitFailed;
  }
  code = print_plan(plan, options);
  if (code != kExitOk || options.lost.empty()) return code;
  if (!options.accept_loss) {
    std::string named;
    for (const std::string& name : options.lost) named += name + " ";
    fmt::print(
        "Does any of these boxes still run, at another address perhaps? Then nothing has to be "
        "lost: see `next` in covey status.\n"
        "Only if they are gone for good: covey recover {}--accept-loss\n",
        named);
    return code;
  }
  size_t count = 0;
  for (const Json& node : plan["nodes"]) count += flag_of(node, "lost");
  if (!count_confirmed(count)) {
    fmt::print(stderr, "covey: nothing was changed\n");
    return kExitFailed;
  }
  Json done = request(options, "POST", "/v1/layout/recover", body_of(options), code);
  if (code != kExitOk) return code;
  fmt::print(
      "the cluster goes on without {}, as {}\n"
      "next: covey status; then covey invite, to add boxes for new copies\n",
      names_of(plan, "lost", true), text_of(done, "cluster"));
  return code;
}

}  // namespace covey
