// event: what waits for the targets, and what becomes of the events that they refused.
#include "features/events/cli/event_commands.h"

#include <fmt/format.h>

#include "cli/terminal_text.h"

namespace covey {
namespace {

// By the node's clock.
std::string age_of(const Json& target, const char* ms_field) {
  return human_span(
      static_cast<int64_t>(number_of(target, "now_ms") - number_of(target, ms_field)));
}

std::string last_error_of(const Json& target) {
  const std::string error = terminal_text(text_of(target, "error"));
  if (error.empty()) return error;
  std::string where = "node " + text_of(target, "error_node");
  if (number_of(target, "failing_since_ms") > 0)
    where += ", for " + age_of(target, "failing_since_ms");
  return fmt::format("{} ({})", error, where);
}

// "2 refused, 1 given up"; empty: there is none.
std::string troubles_of(const Json& target) {
  std::string all;
  for (const auto& [field, word] :
       {std::pair("refused", "refused"), std::pair("given_up", "given up"),
        std::pair("dropped", "dropped")})
    if (const uint64_t count = number_of(target, field); count > 0)
      all += fmt::format("{}{} {}", all.empty() ? "" : ", ", count, word);
  return all;
}

void print_aside(const Json& target) {
  const Json aside = part_of(target, "aside");
  if (aside.empty()) return;
  TextTable table({"  STATE", "TIME", "EVENT", "OBJECT", "TRIES", "ERROR"});
  for (const Json& one : aside)
    table.add({flag_of(one, "given_up") ? "  given up" : "  refused",
               human_time(number_of(one, "time_ms")), text_of(one, "event"),
               terminal_text(text_of(one, "bucket") + "/" + text_of(one, "key")),
               std::to_string(number_of(one, "tries")), terminal_text(text_of(one, "error"))});
  fmt::print("\n{}", table.str());
  const uint64_t all = number_of(target, "refused") + number_of(target, "given_up");
  if (all > aside.size()) fmt::print("  and {} more\n", all - aside.size());
  fmt::print("  Send them again: covey event retry {0}. Delete them: covey event forget {0}\n",
             text_of(target, "name"));
}

void print_target(const Json& target) {
  auto line = [](const char* name, const std::string& value) {
    if (!value.empty()) fmt::print("  {:<11} {}\n", name, value);
  };
  fmt::print("{}\n", text_of(target, "name"));
  line("ARN", text_of(target, "arn"));
  line("address", text_of(target, "address"));
  line("exchange", terminal_text(text_of(target, "exchange")));
  line("topic", terminal_text(text_of(target, "topic")));
  line("owners", owners_of(target));
  line("readers", names_in(part_of(target, "readers")));
  const Json buckets = part_of(target, "buckets");
  const char* no_buckets = buckets.is_null() ? "not known: too few nodes answer" : "none";
  line("buckets", buckets.empty() ? no_buckets : names_in(buckets));
  std::string waiting = std::to_string(number_of(target, "waiting"));
  if (number_of(target, "oldest_ms") > 0)
    waiting += ", the oldest for " + age_of(target, "oldest_ms");
  line("waiting", waiting);
  line("in flight", std::to_string(number_of(target, "in_flight")));
  line("sent", fmt::format("{} since the nodes started, with {}", number_of(target, "sent"),
                           human_count(number_of(target, "failures"), "failure")));
  line("last error", last_error_of(target));
  line("not taken", troubles_of(target));
  if (number_of(target, "dropped") > 0)
    line("dropped",
         "because the backlog was full, last at " + human_time(number_of(target, "dropped_ms")));
  print_aside(target);
}

void print_target_table(const Json& targets) {
  TextTable table({"TARGET", "KIND", "ADDRESS", "FORMAT", "OWNERS", "WAITING", "OLDEST"});
  std::string notes;
  for (const Json& target : targets) {
    const std::string name = text_of(target, "name"), address = text_of(target, "address");
    table.add({name, text_of(target, "kind"), address.empty() ? "-" : address,
               text_of(target, "format"), owners_of(target),
               std::to_string(number_of(target, "waiting")),
               number_of(target, "oldest_ms") > 0 ? age_of(target, "oldest_ms") : "-"});
    if (const std::string error = last_error_of(target); !error.empty())
      notes += fmt::format("! {}: {}\n", name, error);
    if (const std::string troubles = troubles_of(target); !troubles.empty())
      notes += fmt::format("! {0}: {1}; see covey event list {0}\n", name, troubles);
  }
  fmt::print("{}{}", table.str(), notes);
}

int list_targets(const CliOptions& options, const EventOptions& event, bool details) {
  int code = kExitOk;
  const Json wish{{"name", event.target}, {"details", details}};
  const Json targets = request(options, "GET", "/v1/events", wish, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(targets), code;
  if (targets.empty()) {
    fmt::print("there are no targets; add one: covey event target add NAME --webhook URL\n");
    return code;
  }
  if (!details) print_target_table(targets);
  for (size_t i = 0; details && i < targets.size(); ++i) {
    if (i > 0) fmt::print("\n");
    print_target(targets[i]);
  }
  if (const std::string silent = names_in(part_of(targets[0], "silent")); !silent.empty())
    fmt::print("! the figures lack these nodes, which do not answer: {}\n", silent);
  return code;
}

int change_aside(const CliOptions& options, const EventOptions& event, const std::string& verb,
                 std::string_view told) {
  int code = kExitOk;
  const Json done = request(options, "POST", "/v1/events/" + verb, {{"name", event.target}}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(done), code;
  fmt::print("{}: {}\n", event.target, told);
  return code;
}

}  // namespace

int run_target_list(const CliOptions& options, const EventOptions& event) {
  return list_targets(options, event, false);
}

int run_event_list(const CliOptions& options, const EventOptions& event) {
  return list_targets(options, event, true);
}

int run_event_retry(const CliOptions& options, const EventOptions& event) {
  return change_aside(options, event, "retry",
                      "the events that were refused or given up are being sent again");
}

int run_event_forget(const CliOptions& options, const EventOptions& event) {
  if (!options.yes) {
    int code = kExitOk;
    const Json targets = request(options, "GET", "/v1/events", {{"name", event.target}}, code);
    if (code != kExitOk) return code;
    const std::string troubles = targets.empty() ? "" : troubles_of(targets[0]);
    fmt::print(stderr, "! {} will never get the events that were refused or given up; now: {}\n",
               event.target, troubles.empty() ? "none" : troubles);
    if (!confirmed()) return kExitFailed;
  }
  return change_aside(options, event, "forget",
                      "the events that were refused, given up or dropped are forgotten");
}

}  // namespace covey
