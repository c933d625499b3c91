// import: status and check.
#include <algorithm>

#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_follower.h"
#include "features/import/cli/import_text.h"
#include "features/replication/cli/comparison.h"

namespace covey {
namespace {

constexpr std::chrono::milliseconds kImportAskedEvery{500};
constexpr const char* kNoImport =
    "no import is in progress; to start one, see `covey import minio --help`";

// Only failed bodies are left: they may never come.
bool bodies_are_stuck(const api::ImportState& import) {
  const uint64_t far = progress_of(import).far_versions;
  return import.phase == "open" && progress_of(import).counted && far > 0 &&
         far <= progress_of(import).failed_bodies;
}

bool import_has_arrived(const api::ImportState& import) {
  const std::string& phase = import.phase;
  if (phase == "open") return has_all_bodies(import) || bodies_are_stuck(import);
  return phase == "following" || phase == "closed" || phase == "none";
}

Exit run_import_status(const Cli& cli, bool wait) {
  TRY(api::ImportState state, cli.ask(api::kGetImport));
  if (wait && !import_has_arrived(state)) {
    auto ends = [](const auto& now) { return import_has_arrived(now) || progress_of(now).paused; };
    const auto reached = ImportFollower(cli).until(ends, kImportAskedEvery);
    if (!reached)
      return import_failed(reached.error(), "The import will keep retrying in the background.");
    TRY(state, cli.ask(api::kGetImport));
  }
  if (cli.json)
    print_json(state);
  else if (state.phase == "none")
    fmt::print("{}\n", kNoImport);
  else
    fmt::print("{}", import_details(state));
  const bool in_vain =
      bodies_are_stuck(state) || (progress_of(state).paused && !import_has_arrived(state));
  return wait && in_vain ? kExitFailed : kExitOk;
}

Exit run_import_check(const Cli& cli, const api::ImportCheckRequest& request) {
  TRY(const api::ImportState state, ask_import(cli));
  const bool before_switch = progress_of(state).opened_ms == 0;
  const bool waits = state.way_back && state.way_back->waiting > 0;
  api::ImportCheckReport report;
  Comparison check(cli, report);
  const int code = check.compare(api::kCheckImport, request, "", [&report](const auto& step) {
    report.bodies += step.bodies;
    if (step.details) report.details = report.details.value_or(0) + *step.details;
    if (step.unsampled) report.unsampled = report.unsampled.value_or(0) + *step.unsampled;
  });
  if (code != kExitOk) return code;
  if (request.all && !report.unsampled)
    return import_failed({ErrorCode::kNotImplemented,
                          "this node is running an older release, which compared only a sample"},
                         "Restart the node with this release and run the check again.");
  if (cli.json) return print_json(report), check.exit_code();
  fmt::print("{}. Scope of the comparison:\n{}", check.conclude(), check_extent_text(report));
  if (report.differing > 0 && (before_switch || waits))
    fmt::print("Recent writes may not have been copied yet; run the check again.\n");
  if (!before_switch && std::ranges::any_of(report.differences, &api::ImportDifference::at_risk))
    fmt::print(
        "The source store may contain data that is missing from this cluster. Copy those objects "
        "to this cluster with an S3 client, or delete them from the source store.\n");
  if (progress_of(state).minio) fmt::print(stderr, "! {}\n", kMinioHidesObjects);
  if (report.differing == 0 && state.phase == "open" && has_all_bodies(state))
    fmt::print("Next: covey import finish\n");
  return check.exit_code();
}

void add_import_fact(const api::ClusterStatus& status, std::vector<StatusFact>& facts) {
  if (status.import)
    facts.push_back(
        {"Import", "from " + status.import->address + ": " + import_text(*status.import)});
}

}  // namespace

Result<api::ImportState> ask_import(const Cli& cli) {
  TRY(api::ImportState state, cli.ask(api::kGetImport));
  if (state.phase == "none") return usage_error(kNoImport);
  return state;
}

void add_import_status(Command group) {
  group.cli().status_facts.push_back(add_import_fact);
  bool& wait = group.arguments<bool>();
  group.add("status", "show the progress of the import and the next step", run_import_status, wait)
      .example("covey import status --wait")
      .json()
      .option("--wait", wait,
              "show progress until all metadata is copied or, after the switch, until all data is "
              "copied");
}

void add_import_check(Command group) {
  auto& request = group.arguments<api::ImportCheckRequest>();
  group
      .add("check", "compare the two stores; exits with status 0 if no difference is found",
           run_import_check, request)
      .example("covey import check\n  covey import check --all")
      .json()
      .option("--all", request.all,
              "compare metadata, tags, retention, legal holds and up to 256 KiB of data for every "
              "version instead of a sample");
}

}  // namespace covey
