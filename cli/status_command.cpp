// status: how the cluster is, and the jobs of this node.
#include <unistd.h>

#include <algorithm>

#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

void print_problem(const api::Problem& problem, int64_t now_ms) {
  std::string head = problem.severity + ": ";
  std::string indent(head.size(), ' ');
  std::string since = " (for " + human_span(now_ms - problem.since_ms) + ")";
  if (problem.severity == "note") since.clear();
  fmt::print("{}{}{}\n", head, problem.what, since);
  if (!problem.means.empty()) fmt::print("{}{}\n", indent, problem.means);
  for (const std::string& step : problem.next) fmt::print("{}next: {}\n", indent, step);
}

// How much can still be stored, and how much one more box would add.
void print_room(const api::Room& room) {
  const uint64_t all = room.bytes;
  std::string line = fmt::format("room for {} more of objects, {} in total",
                                 human_size(room.free_bytes), human_size(all));
  if (!room.full_first.empty()) line += fmt::format("; {} fills up first", room.full_first);
  if (const auto& more = room.one_more_box) {
    line += fmt::format("; one more box of {}{} ", human_size(more->capacity_bytes),
                        more->zone.empty() ? "" : " in zone " + more->zone);
    // Partitions are spread evenly to a few percent only, so a small gain is none.
    line += more->bytes > all + all / 20 ? "raises that to " + human_size(more->bytes)
                                         : std::string("adds copies or spares, but no room");
  }
  fmt::print("{}\n", line);
}

void print_zones(const std::vector<api::ZoneVerdict>& zones) {
  std::vector<std::string> spare, needed;
  for (const api::ZoneVerdict& zone : zones) (zone.may_fail ? spare : needed).push_back(zone.name);
  if (spare.empty() || needed.empty())
    fmt::print("{} of {} zones may fail\n", spare.empty() ? "none" : "any one", zones.size());
  else
    fmt::print("zone {} may fail, but not {}\n", fmt::join(spare, " or "),
               fmt::join(needed, " or "));
}

void print_arbiter(const api::Arbiter& arbiter) {
  std::string line = fmt::format("arbiter {}: ", arbiter.name);
  if (arbiter.block_bytes > 0) line += human_size(arbiter.block_bytes) + " wait for a data node; ";
  line += fmt::format("room for {} of writes while a data node is down",
                      human_size(arbiter.room_bytes));
  if (arbiter.lasts_s)
    line += fmt::format(": about {} at the last day's {} an hour",
                        human_span(static_cast<int64_t>(*arbiter.lasts_s) * 1000),
                        human_size(arbiter.written_bytes_per_hour));
  fmt::print("{}\n", line);
}

void print_cache(const std::string& gateway, const api::Cache& cache) {
  fmt::print("gateway {}: its cache holds {} of {}; since its start it gave {} and fetched {}\n",
             gateway, human_size(cache.used_bytes), human_size(cache.size_bytes),
             human_size(cache.hit_bytes), human_size(cache.fetched_bytes));
}

void print_disk_reads(const std::string& node, const api::DiskReads& reads) {
  std::vector<std::string> disks;
  for (const api::DiskRead& disk : reads.disks)
    disks.push_back(disk.path + " " +
                    (disk.read_ago_ms ? human_ago(*disk.read_ago_ms) : "not yet"));
  if (disks.empty()) return;
  fmt::print("{} last read {}; last complete scrub: {}\n", node, fmt::join(disks, ", "),
             reads.scrubbed_ago_ms ? human_ago(*reads.scrubbed_ago_ms) : "none yet");
}

void print_status(const Cli& cli, const api::ClusterStatus& status) {
  fmt::print("{}\n\n", status.summary);
  print_nodes(status.nodes);
  if (const auto& layout = status.layout)
    fmt::print("\nlayout {}: {} of {} partitions{}; {} copies to repair; cluster {}\n",
               layout->version, copies_text(layout->copies, layout->object_copies),
               layout->partitions, layout->changing ? ", a change is under way" : "",
               status.copies_to_repair, status.cluster);
  if (!status.zones.empty()) print_zones(status.zones);
  if (status.room) print_room(*status.room);
  for (const api::Arbiter& arbiter : status.arbiters) print_arbiter(arbiter);
  for (const api::Node& node : status.nodes)
    if (node.cache) print_cache(node.name, *node.cache);
  for (const api::Node& node : status.nodes)
    if (node.disk_reads) print_disk_reads(node.name, *node.disk_reads);
  fmt::print("{}", forms_text(status));
  if (status.local_reads) fmt::print("{}", local_reads_text(*status.local_reads));
  for (auto print_lines : cli.status_lines) print_lines(status);
  if (!status.problems.empty()) fmt::print("\n");
  for (const api::Problem& problem : status.problems) print_problem(problem, status.now_ms);
}

std::string job_state(const api::Job& job) {
  if (job.paused) return "paused";
  if (job.running) return "runs";
  return "waits " + human_span(job.pause_ms);
}

std::string progress_of(const api::Job& job) {
  std::string text = job.doing;
  if (job.total_bytes > 0)
    text += fmt::format(", {} of {}", human_size(job.done_bytes), human_size(job.total_bytes));
  if (job.bytes_per_second > 0)
    text += fmt::format(", at most {}/s", human_size(job.bytes_per_second));
  return text;
}

// 0: the last pass of every job went well.
Exit jobs_once(const Cli& cli) {
  TRY(const api::JobList list, cli.ask(api::kListJobs));
  TextTable table({"JOB", "STATE", "LAST PASS", "TOOK", "FAILED", "DOING"});
  std::string failing;
  for (const api::Job& job : list.jobs) {
    table.add({job.name, job_state(job),
               job.ended_ms == 0 ? "never" : human_ago(list.now_ms - job.ended_ms),
               job.ended_ms == 0 ? "" : human_span(job.took_ms),
               fmt::format("{} of {}", job.failures, job.passes), progress_of(job)});
    if (!job.error.empty()) failing += fmt::format("! {}: {}\n", job.name, job.error);
  }
  if (cli.json)
    print_json(list);
  else
    fmt::print("{}{}{}", table.str(), failing.empty() ? "" : "\n", failing);
  return failing.empty() ? kExitOk : kExitFailed;
}

Exit status_once(const Cli& cli) {
  auto print = [&cli](const api::ClusterStatus& status) { print_status(cli, status); };
  TRY(const auto status, cli.ask_and_print(api::kGetStatus, {}, print));
  return status.healthy ? kExitOk : kExitFailed;
}

// 0: all nodes have a path to each other.
Exit network_once(const Cli& cli) {
  auto print = [](const api::Network& network) {
    print_network(network);
    if (!network.problems.empty()) fmt::print("\n");
    for (const api::Problem& problem : network.problems) print_problem(problem, network.now_ms);
  };
  TRY(const auto network, cli.ask_and_print(api::kGetNetwork, {}, print));
  const auto is_cut = [](const api::NodePair& pair) { return pair.path == "none"; };
  return std::ranges::any_of(network.pairs, is_cut) ? kExitFailed : kExitOk;
}

Exit run_status(const Cli& cli, bool watch, bool jobs, bool network) {
  const auto once = jobs ? jobs_once : network ? network_once : status_once;
  if (!watch) return once(cli);
  for (;;) {  // until Ctrl-C
    fmt::print("\033[H\033[2J");
    if (const Exit shown = once(cli); !shown) report_error(shown.error());
    std::fflush(stdout);
    ::sleep(2);
  }
}

}  // namespace

// An earlier release does not tell `object_copies`.
std::string copies_text(uint64_t copies, uint64_t object_copies) {
  if (object_copies == 0 || object_copies == copies) return fmt::format("{} copies", copies);
  return fmt::format("{} copies and an arbiter", object_copies);
}

void print_nodes(const std::vector<api::Node>& nodes) {
  TextTable table({"NODE", "ID", "ZONE", "ADDRESS", "STATE", "SEEN", "CAPACITY", "USED", "FREE",
                   "TO REPAIR", "VERSION"});
  for (const api::Node& node : nodes) {
    std::string state = node.state;
    const bool is_gateway = node.role == "gateway";
    if (uint64_t left = node.partitions_to_hand_over; left > 0)
      state += fmt::format(", hands over {} partitions", left);
    else if (node.role == "out")
      state += node.answers ? ", taken out, holds no data" : ", taken out";
    else if (node.role == "joins" || node.role == "leaves")
      state += ", " + node.role;
    else if (is_gateway)
      state = (node.state == "dead" || node.state == "left" ? "off" : state) + ", gateway";
    else if (!node.member)
      state += ", no data yet";
    if (node.arbiter) state += ", arbiter";
    const auto size = [is_gateway](uint64_t bytes) { return is_gateway ? "-" : human_size(bytes); };
    table.add({node.name + (node.self ? " *" : ""), node.id.substr(0, 8), node.zone, node.address,
               state, human_ago(node.last_seen_ms), size(node.capacity_bytes),
               size(node.used_bytes), size(node.free_bytes),
               std::to_string(node.copies_owed + node.to_repair), node.version});
  }
  fmt::print("{}", table.str());
}

void add_status_command(Command root) {
  bool &watch = root.arguments<bool>(), &jobs = root.arguments<bool>(),
       &network = root.arguments<bool>();
  root.add("status",
           "show cluster health, nodes and recommended actions; exits with status 0 if healthy",
           run_status, watch, jobs, network)
      .example("covey status --watch")
      .json()
      .option("--watch", watch, "update every two seconds")
      .option("--jobs", jobs, "show the background jobs of this node instead")
      .option("--network", network,
              "show the path, speed and traffic between each pair of nodes instead")
      .excludes("--jobs");
}

}  // namespace covey
