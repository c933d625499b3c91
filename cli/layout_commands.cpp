// node remove, drain, add and check; layout plan, apply and revert.
#include <fmt/format.h>
#include <unistd.h>

#include "cli/commands.h"

namespace covey {
namespace {

constexpr int kPollMs = 500;

Json wish_of(const CliOptions& options) {
  Json wish;
  wish["remove"] = options.remove;
  wish["add"] = options.add;
  wish["accepted"] = options.yes;
  return wish;
}

// Prints the dangers of the change. At a terminal it asks, and sets `options.yes` after a yes.
int ask_about_dangers(CliOptions& options, Json& plan) {
  int code = kExitOk;
  plan = request(options, "POST", "/v1/layout/plan", wish_of(options), code);
  if (code != kExitOk) return code;
  if (options.yes || plan["dangers"].empty()) return code;
  for (const Json& line : plan["what"]) fmt::print(stderr, "{}\n", line.get<std::string>());
  for (const Json& line : plan["dangers"]) fmt::print(stderr, "! {}\n", line.get<std::string>());
  options.yes = confirmed();
  return options.yes ? kExitOk : kExitFailed;
}

// Shows the progress of the change until it ends.
int watch_change(const CliOptions& options) {
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  std::string last;
  for (;;) {
    int code = kExitOk;
    Json layout = request(options, "GET", "/v1/layout", {}, code);
    if (code != kExitOk) return code;
    if (!layout.contains("next")) break;
    const std::string line = change_progress(layout.value("change", Json::object()));
    if (line != last && terminal) fmt::print(stderr, "\r\033[K{}", line);
    if (line != last && !terminal) fmt::print(stderr, "{}\n", line);
    std::fflush(stderr);
    last = line;
    ::usleep(kPollMs * 1000);
  }
  if (terminal && !last.empty()) fmt::print(stderr, "\n");
  return kExitOk;
}

// Begins a change, after waiting for one that is under way. `plan` receives the node's plan.
int begin_change(CliOptions options, Json& plan) {
  int code = kExitOk;
  const Json layout = request(options, "GET", "/v1/layout", {}, code);
  if (code == kExitOk && layout.contains("next")) {
    fmt::print(stderr, "waiting until another change has ended:\n");
    code = watch_change(options);
  }
  if (code == kExitOk) code = ask_about_dangers(options, plan);
  if (code != kExitOk) return code;
  (void)request(options, "POST", "/v1/layout/apply", wish_of(options), code);
  if (code != kExitOk || options.no_wait) return code;
  return watch_change(options);
}

// Compares ids, since two nodes may have the same name.
bool has_member(const Json& layout, const Json& node) {
  for (const Json& member : layout["current"]["members"])
    if (text_of(member, "id") == text_of(node, "id")) return true;
  return false;
}

// Checks that each of `nodes` is a member now, or is none, as `wanted` says.
int confirm(const CliOptions& options, const Json& nodes, bool wanted) {
  int code = kExitOk;
  Json layout = request(options, "GET", "/v1/layout", {}, code);
  if (code != kExitOk) return code;
  for (const Json& node : nodes) {
    const std::string name = text_of(node, "name");
    if (has_member(layout, node) == wanted) {
      fmt::print("{} {}\n", name, wanted ? "is a member now" : "was removed");
      continue;
    }
    fmt::print(stderr, "covey: {}: the change was reverted; see covey status\n", name);
    code = kExitFailed;
  }
  return code;
}

}  // namespace

std::string change_progress(const Json& change) {
  if (!change.contains("partitions_to_settle"))
    return "waits for the node that leads the change; covey status shows which nodes are up";
  const uint64_t left = number_of(change, "left_ms");
  std::string line = fmt::format(
      "{} of {} partition copies moved, {} of {}, {} of {} partitions settled{}",
      number_of(change, "partition_copies_moved"), number_of(change, "partition_copies_to_move"),
      human_size(number_of(change, "bytes_moved")), human_size(number_of(change, "bytes_to_move")),
      number_of(change, "partitions_settled"), number_of(change, "partitions_to_settle"),
      left > 0 ? fmt::format(", about {} s left", left / 1000 + 1) : "");
  std::string nodes;
  for (const Json& node : change.value("nodes", Json::array())) {
    const uint64_t copies = number_of(node, "partitions") - number_of(node, "partitions_done");
    std::string why = text_of(node, "error");
    if (flag_of(node, "away")) why = "does not answer";
    if (copies == 0 && why.empty()) continue;
    nodes += fmt::format("{}{} ({}{}{})", nodes.empty() ? "" : ", ", text_of(node, "name"),
                         copies > 0 ? fmt::format("{} copies to take", copies) : "",
                         copies > 0 && !why.empty() ? "; " : "", why);
  }
  if (!nodes.empty()) line += "; waits for " + nodes;
  if (const std::string waits = text_of(change, "waits"); !waits.empty()) line += "; " + waits;
  return line;
}

int run_node_remove(const CliOptions& options) {
  Json plan;
  int code = begin_change(options, plan);
  if (code != kExitOk || options.no_wait) return code;
  code = confirm(options, plan["remove"], false);
  if (code == kExitOk)
    fmt::print(
        "the other nodes have its data; switch it off when covey status no longer shows that it "
        "hands over partitions\n");
  return code;
}

int run_node_add(const CliOptions& options) {
  Json plan;
  int code = begin_change(options, plan);
  if (code != kExitOk || options.no_wait) return code;
  return confirm(options, plan["add"], true);
}

int run_layout_apply(const CliOptions& options) {
  Json plan;
  return begin_change(options, plan);
}

int run_layout_revert(const CliOptions& options) {
  int code = kExitOk;
  (void)request(options, "POST", "/v1/layout/revert", Json::object(), code);
  if (code == kExitOk) fmt::print("the change is reverted\n");
  return code;
}

int run_layout_plan(const CliOptions& options) {
  int code = kExitOk;
  Json plan = request(options, "POST", "/v1/layout/plan", wish_of(options), code);
  if (code != kExitOk) return code;
  if (options.json) {
    fmt::print("{}\n", plan.dump(2, ' ', false, Json::error_handler_t::replace));
    return code;
  }
  for (const Json& line : plan["what"]) fmt::print("{}\n", line.get<std::string>());
  fmt::print("{} copies of partitions move, about {}\n\n",
             number_of(plan, "partition_copies_to_move"),
             human_size(number_of(plan, "bytes_to_move")));
  TextTable table({"NODE", "PARTITIONS IN", "OUT", "BYTES IN", "OUT"});
  for (const Json& node : plan["nodes"])
    table.add({text_of(node, "name"), std::to_string(number_of(node, "partitions_in")),
               std::to_string(number_of(node, "partitions_out")),
               human_size(number_of(node, "bytes_in")), human_size(number_of(node, "bytes_out"))});
  fmt::print("{}", table.str());
  for (const char* kind : {"problems", "dangers"})
    for (const Json& line : plan[kind]) fmt::print("! {}\n", line.get<std::string>());
  return plan["problems"].empty() ? kExitOk : kExitFailed;
}

int run_node_check(const CliOptions& options) {
  int code = kExitOk;
  Json check = request(options, "GET", "/v1/nodes/" + options.node + "/check", {}, code);
  if (code != kExitOk) return code;
  bool safe = flag_of(check, "safe");
  if (options.json) {
    fmt::print("{}\n", check.dump(2, ' ', false, Json::error_handler_t::replace));
    return safe ? kExitOk : kExitFailed;
  }
  fmt::print("{}: {}\n", text_of(check, "node", options.node),
             safe ? "may be unplugged" : "DO NOT unplug it now");
  for (const Json& reason : check["reasons"])
    if (reason.is_string()) fmt::print("  {}\n", reason.get<std::string>());
  uint64_t held = number_of(check, "partitions"), unverified = number_of(check, "unverified");
  if (held > 0)
    fmt::print(
        "without it, {} partitions lack one copy, and {} of them cannot tolerate another failure\n",
        held, number_of(check, "no_further_failure"));
  if (held > unverified)
    fmt::print("the other copies of {} partitions were compared within the last {} s\n",
               held - unverified, number_of(check, "verified_within_s"));
  if (unverified > 0)
    fmt::print("{} partitions have a copy elsewhere that was not compared since its node started\n",
               unverified);
  return safe ? kExitOk : kExitFailed;
}

}  // namespace covey
