// status: how the cluster is, and the jobs of this node.
#include <unistd.h>

#include <algorithm>

#include "cli/commands.h"
#include "cli/print.h"
#include "cli/status_text.h"

namespace covey {
namespace {

std::string job_state(const api::Job& job) {
  if (job.paused) return "paused";
  if (job.running) return "running";
  return "idle, runs every " + human_span(job.pause_ms);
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
  TextTable table({"JOB", "STATE", "LAST PASS", "DURATION", "FAILED", "ACTIVITY"});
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

Exit status_once(const Cli& cli, bool verbose) {
  auto print = [&cli, verbose](const api::ClusterStatus& status) {
    std::vector<StatusFact> facts;
    for (const auto add_facts : cli.status_facts) add_facts(status, facts);
    fmt::print("{}", status_text(status, facts, verbose, Screen::of_standard_output()));
  };
  TRY(const auto status, cli.ask_and_print(api::kGetStatus, {}, print));
  return status.healthy ? kExitOk : kExitFailed;
}

// 0: all nodes have a path to each other.
Exit network_once(const Cli& cli) {
  auto print = [](const api::Network& network) {
    print_network(network);
    fmt::print("{}", problems_text(network.problems, network.now_ms, Screen::of_standard_output()));
  };
  TRY(const auto network, cli.ask_and_print(api::kGetNetwork, {}, print));
  const auto is_cut = [](const api::NodePair& pair) { return pair.path == "none"; };
  return std::ranges::any_of(network.pairs, is_cut) ? kExitFailed : kExitOk;
}

Exit run_status(const Cli& cli, bool watch, bool jobs, bool network, bool verbose) {
  const auto once = [&] {
    return jobs ? jobs_once(cli) : network ? network_once(cli) : status_once(cli, verbose);
  };
  if (!watch) return once();
  for (;;) {  // until Ctrl-C
    fmt::print("\033[H\033[2J");
    if (const Exit shown = once(); !shown) report_error(shown.error());
    std::fflush(stdout);
    ::sleep(2);
  }
}

}  // namespace

void add_status_command(Command root) {
  bool &watch = root.arguments<bool>(), &jobs = root.arguments<bool>(),
       &network = root.arguments<bool>(), &verbose = root.arguments<bool>();
  root.add("status",
           "show cluster health, nodes and recommended actions; exits with status 0 if healthy",
           run_status, watch, jobs, network, verbose)
      .example("covey status --watch")
      .json()
      .option("--watch", watch, "update every two seconds")
      .option("--verbose", verbose, "also show IDs, addresses, the layout and each disk")
      .option("--jobs", jobs, "show the background jobs of this node instead")
      .option("--network", network,
              "show the path, speed and traffic between each pair of nodes instead")
      .excludes("--jobs");
}

}  // namespace covey
