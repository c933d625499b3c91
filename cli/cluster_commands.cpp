// status, node, layout.
#include <fmt/format.h>
#include <unistd.h>

#include "base/core/human.h"
#include "cli/class_commands.h"
#include "cli/commands.h"
#include "report/problems.h"

namespace covey {
namespace {

void print_nodes(const Json& nodes) {
  TextTable table({"NODE", "ID", "ZONE", "ADDRESS", "STATE", "SEEN", "CAPACITY", "USED", "FREE",
                   "TO REPAIR", "VERSION"});
  for (const Json& node : nodes) {
    std::string state = text_of(node, "state"), role = text_of(node, "role");
    if (uint64_t left = number_of(node, "partitions_to_hand_over"); left > 0)
      state += fmt::format(", hands over {} partitions", left);
    else if (role == "out")
      state += ", taken out, holds no data";
    else if (role == "joins" || role == "leaves")
      state += ", " + role;
    else if (!flag_of(node, "member"))
      state += ", no data yet";
    table.add({text_of(node, "name") + (flag_of(node, "self") ? " *" : ""),
               text_of(node, "id").substr(0, 8), text_of(node, "zone"), text_of(node, "address"),
               state, ago_of(node, "last_seen_ms"), human_size(number_of(node, "capacity_bytes")),
               human_size(number_of(node, "used_bytes")), human_size(number_of(node, "free_bytes")),
               std::to_string(number_of(node, "copies_owed") + number_of(node, "to_repair")),
               text_of(node, "version")});
  }
  fmt::print("{}", table.str());
}

void print_problem(const Problem& problem, int64_t now_ms) {
  std::string head = std::string(severity_name(problem.severity)) + ": ";
  std::string indent(head.size(), ' ');
  std::string since = " (for " + human_span(now_ms - problem.since.ms) + ")";
  if (problem.severity == Severity::kNote) since.clear();
  fmt::print("{}{}{}\n", head, problem.what, since);
  if (!problem.means.empty()) fmt::print("{}{}\n", indent, problem.means);
  for (const std::string& step : problem.next) fmt::print("{}next: {}\n", indent, step);
}

// How much can still be stored, and how much one more box would add.
void print_room(const Json& room) {
  const uint64_t all = number_of(room, "bytes");
  std::string line = fmt::format("room for {} more of objects, {} in total",
                                 human_size(number_of(room, "free_bytes")), human_size(all));
  if (std::string name = text_of(room, "full_first"); !name.empty())
    line += fmt::format("; {} fills up first", name);
  if (auto more = room.find("one_more_box"); more != room.end()) {
    const uint64_t then = number_of(*more, "bytes");
    const std::string zone = text_of(*more, "zone");
    line += fmt::format("; one more box of {}{} ", human_size(number_of(*more, "capacity_bytes")),
                        zone.empty() ? "" : " in zone " + zone);
    // Partitions are spread evenly to a few percent only, so a small gain is none.
    line += then > all + all / 20 ? "raises that to " + human_size(then)
                                  : std::string("adds copies or spares, but no room");
  }
  fmt::print("{}\n", line);
}

void print_status(const CliOptions& options, const Json& status) {
  fmt::print("{}\n\n", text_of(status, "summary"));
  print_nodes(status["nodes"]);
  if (auto layout = status.find("layout"); layout != status.end())
    fmt::print("\nlayout {}: {} copies of {} partitions{}; {} copies to repair; cluster {}\n",
               number_of(*layout, "version"), number_of(*layout, "copies"),
               number_of(*layout, "partitions"),
               flag_of(*layout, "changing") ? ", a change is under way" : "",
               number_of(status, "copies_to_repair"), text_of(status, "cluster"));
  if (auto room = status.find("room"); room != status.end()) print_room(*room);
  fmt::print("{}", forms_text(status));
  for (const FeatureCommands* feature : options.features) feature->print_status(status);
  if (!status["problems"].empty()) fmt::print("\n");
  for (const Problem& problem : problems_from(status["problems"]))
    print_problem(problem, static_cast<int64_t>(number_of(status, "now_ms")));
}

std::string span_of(const Json& json, const char* ms_field) {
  return human_span(static_cast<int64_t>(number_of(json, ms_field)));
}

std::string job_state(const Json& job) {
  if (flag_of(job, "paused")) return "paused";
  if (flag_of(job, "running")) return "runs";
  return "waits " + span_of(job, "pause_ms");
}

std::string progress_of(const Json& job) {
  std::string text = text_of(job, "doing");
  if (uint64_t total = number_of(job, "total_bytes"); total > 0)
    text += fmt::format(", {} of {}", human_size(number_of(job, "done_bytes")), human_size(total));
  if (uint64_t pace = number_of(job, "bytes_per_second"); pace > 0)
    text += fmt::format(", at most {}/s", human_size(pace));
  return text;
}

// 0: the last pass of every job went well.
int jobs_once(const CliOptions& options) {
  int code = kExitOk;
  Json reply = request(options, "GET", "/v1/jobs", {}, code);
  if (code != kExitOk) return code;
  TextTable table({"JOB", "STATE", "LAST PASS", "TOOK", "FAILED", "DOING"});
  std::string failing;
  for (const Json& job : reply["jobs"]) {
    auto ended = static_cast<int64_t>(number_of(job, "ended_ms"));
    auto now = static_cast<int64_t>(number_of(reply, "now_ms"));
    table.add({text_of(job, "name"), job_state(job), ended == 0 ? "never" : human_ago(now - ended),
               ended == 0 ? "" : span_of(job, "took_ms"),
               fmt::format("{} of {}", number_of(job, "failures"), number_of(job, "passes")),
               progress_of(job)});
    if (std::string error = text_of(job, "error"); !error.empty())
      failing += fmt::format("! {}: {}\n", text_of(job, "name"), error);
  }
  if (options.json)
    fmt::print("{}\n", reply.dump(2, ' ', false, Json::error_handler_t::replace));
  else
    fmt::print("{}{}{}", table.str(), failing.empty() ? "" : "\n", failing);
  return failing.empty() ? kExitOk : kExitFailed;
}

int status_once(const CliOptions& options) {
  if (options.jobs) return jobs_once(options);
  int code = kExitOk;
  Json status = request(options, "GET", "/v1/status", {}, code);
  if (code != kExitOk) return code;
  if (options.json)
    fmt::print("{}\n", status.dump(2, ' ', false, Json::error_handler_t::replace));
  else
    print_status(options, status);
  return flag_of(status, "healthy") ? kExitOk : kExitFailed;
}

}  // namespace

int run_status(const CliOptions& options) {
  if (!options.watch) return status_once(options);
  for (;;) {  // until Ctrl-C
    fmt::print("\033[H\033[2J");
    status_once(options);
    std::fflush(stdout);
    ::sleep(2);
  }
}

int run_nodes(const CliOptions& options) {
  int code = kExitOk;
  Json status = request(options, "GET", "/v1/status", {}, code);
  if (code != kExitOk) return code;
  if (options.json)
    fmt::print("{}\n", status["nodes"].dump(2, ' ', false, Json::error_handler_t::replace));
  else
    print_nodes(status["nodes"]);
  return kExitOk;
}

int run_layout(const CliOptions& options) {
  int code = kExitOk;
  Json layout = request(options, "GET", "/v1/layout", {}, code);
  if (code != kExitOk) return code;
  if (options.json) {
    fmt::print("{}\n", layout.dump(2, ' ', false, Json::error_handler_t::replace));
    return code;
  }
  for (const char* which : {"current", "next"}) {
    auto part = layout.find(which);
    if (part == layout.end()) continue;
    fmt::print("{} layout, version {}: {} copies of {} partitions\n", which,
               number_of(*part, "version"), number_of(*part, "copies"),
               number_of(*part, "partitions"));
    TextTable table({"NODE", "ID", "ZONE", "CAPACITY", "PARTITIONS", "FIRST IN"});
    for (const Json& m : (*part)["members"])
      table.add({text_of(m, "name"), text_of(m, "id").substr(0, 8), text_of(m, "zone"),
                 human_size(number_of(m, "capacity_bytes")),
                 std::to_string(number_of(m, "partitions")),
                 std::to_string(number_of(m, "first_in"))});
    fmt::print("{}", table.str());
  }
  return code;
}

}  // namespace covey
