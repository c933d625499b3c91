// event: what waits for the targets, and what becomes of the events that they refused.
#include "features/events/cli/event_commands.h"

#include "cli/print.h"
#include "cli/terminal_text.h"

namespace covey {
namespace {

std::string last_error_of(const api::TargetState& state) {
  const std::string error = terminal_text(state.error);
  if (error.empty()) return error;
  std::string where = "node " + state.error_node;
  if (state.failing_since_ms > 0)
    where += ", failing for " + human_span(state.now_ms - state.failing_since_ms);
  return fmt::format("{} ({})", error, where);
}

// "2 refused, 1 given up"; empty: there is none.
std::string troubles_of(const api::TargetState& state) {
  std::string all;
  for (const auto& [count, word] :
       {std::pair(state.refused, "rejected"), std::pair(state.given_up, "abandoned"),
        std::pair(state.dropped, "dropped")})
    if (count > 0) all += fmt::format("{}{} {}", all.empty() ? "" : ", ", count, word);
  return all;
}

void print_aside(const api::TargetState& state, const std::vector<api::AsideEvent>& aside) {
  if (aside.empty()) return;
  TextTable table({"  STATE", "TIME", "EVENT", "OBJECT", "ATTEMPTS", "ERROR"});
  for (const api::AsideEvent& one : aside)
    table.add({one.given_up ? "  abandoned" : "  rejected", human_time(one.time_ms), one.event,
               terminal_text(one.bucket + "/" + one.key), std::to_string(one.tries),
               terminal_text(one.error)});
  fmt::print("\n{}", table.str());
  const uint64_t all = state.refused + state.given_up;
  if (all > aside.size()) fmt::print("  and {} more\n", all - aside.size());
  fmt::print(
      "  Run `covey event retry {0}` to resend these events, or `covey event forget {0}` to delete "
      "them.\n",
      state.target.name);
}

void print_target(const api::TargetState& state) {
  auto line = [](const char* name, const std::string& value) {
    if (!value.empty()) fmt::print("  {:<11} {}\n", name, value);
  };
  fmt::print("{}\n", state.target.name);
  line("ARN", state.target.arn);
  line("address", state.target.address);
  line("exchange", terminal_text(state.target.exchange));
  line("topic", terminal_text(state.target.topic));
  line("owners", owners_of(state.target.all_owners, state.target.owners));
  line("readers", names_in(state.target.readers));
  const api::TargetDetails details = state.details.value_or(api::TargetDetails{});
  const std::string buckets =
      details.buckets ? names_in(*details.buckets) : "unknown (too few nodes are responding)";
  line("buckets", buckets.empty() ? "none" : buckets);
  std::string waiting = std::to_string(state.waiting);
  if (state.oldest_ms > 0)
    waiting += ", oldest pending for " + human_span(state.now_ms - state.oldest_ms);
  line("waiting", waiting);
  line("in flight", std::to_string(state.in_flight));
  line("sent", fmt::format("{} since the nodes started, with {}", state.sent,
                           human_count(state.failures, "failure")));
  line("last error", last_error_of(state));
  line("undelivered", troubles_of(state));
  if (state.dropped > 0)
    line("dropped",
         "because the backlog was full, most recently at " + human_time(state.dropped_ms));
  print_aside(state, details.aside);
}

void print_target_table(const std::vector<api::TargetState>& targets) {
  TextTable table({"TARGET", "KIND", "ADDRESS", "FORMAT", "OWNERS", "WAITING", "OLDEST"});
  std::string notes;
  for (const api::TargetState& state : targets) {
    const std::string name = state.target.name, address = state.target.address;
    table.add({name, state.target.kind, address.empty() ? "-" : address, state.target.format,
               owners_of(state.target.all_owners, state.target.owners),
               std::to_string(state.waiting),
               state.oldest_ms > 0 ? human_span(state.now_ms - state.oldest_ms) : "-"});
    if (const std::string error = last_error_of(state); !error.empty())
      notes += fmt::format("! {}: {}\n", name, error);
    if (const std::string troubles = troubles_of(state); !troubles.empty())
      notes += fmt::format("! {0}: {1}; see `covey event list {0}`\n", name, troubles);
  }
  fmt::print("{}{}", table.str(), notes);
}

Exit run_event_retry(const Cli& cli, const api::ByName& request) {
  return cli.show(api::kRetryEvents, request, [](const api::ByName& target) {
    fmt::print("{}: resending rejected and abandoned events\n", target.name);
  });
}

Exit run_event_forget(const Cli& cli, const api::ByName& request, bool yes) {
  if (!yes) {
    TRY(const auto targets, cli.ask(api::kListTargets, {request.name}));
    const std::string troubles = targets.empty() ? "" : troubles_of(targets[0]);
    fmt::print(stderr,
               "! rejected and abandoned events will be deleted and never delivered to {} "
               "(currently: {})\n",
               request.name, troubles.empty() ? "none" : troubles);
    if (!confirmed()) return kExitFailed;
  }
  return cli.show(api::kForgetEvents, request, [](const api::ByName& target) {
    fmt::print("{}: deleted rejected and abandoned events, and reset the count of dropped events\n",
               target.name);
  });
}

}  // namespace

Exit run_target_list(const Cli& cli, const api::TargetQuery& request) {
  return cli.show(api::kListTargets, request, [&request](const auto& targets) {
    if (targets.empty())
      return fmt::print(
          "no event targets are defined; add one with `covey event target add NAME --webhook "
          "URL`\n");
    if (!request.details) print_target_table(targets);
    for (size_t i = 0; request.details && i < targets.size(); ++i) {
      if (i > 0) fmt::print("\n");
      print_target(targets[i]);
    }
    if (const std::string silent = names_in(targets[0].silent); !silent.empty())
      fmt::print("! these figures exclude nodes that are not responding: {}\n", silent);
  });
}

Command with_target(Command command, std::string& name) {
  return command.json().option("target", name, "the target name").required();
}

void add_event_commands(Command root) {
  const Command event = root.group("event", "manage bucket notifications");
  add_target_commands(event);
  auto& query = event.arguments<api::TargetQuery>();
  query.details = true;
  event
      .add("list", "show each target's pending events, source buckets and rejected events",
           run_target_list, query)
      .example("covey event list kitchen")
      .json()
      .option("target", query.name, "only this target");
  auto& target = event.arguments<api::ByName>();
  const Command retry =
      event.add("retry", "resend rejected and abandoned events now", run_event_retry, target);
  with_target(retry, target.name).example("covey event retry kitchen");
  auto& yes = event.arguments<bool>();
  const Command forget = event.add(
      "forget", "delete rejected and abandoned events, and reset the count of dropped events",
      run_event_forget, target, yes);
  with_target(forget, target.name)
      .example("covey event forget kitchen")
      .option("--yes", yes, "skip confirmation");
  add_watch_command(root);
}

}  // namespace covey
