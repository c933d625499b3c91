#include "features/apply/cli/apply_commands.h"

#include <sys/stat.h>

#include <cstring>

#include "base/core/human.h"
#include "base/os/uv_loop.h"
#include "cli/print.h"
#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "features/apply/file/load_file.h"
#include "features/apply/file/schema.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

struct ApplyOptions {
  std::string file;
  bool check = false, prune = false;
};

void print_lines(std::string_view lines) {
  while (!lines.empty())
    fmt::print(stderr, "{}\n", terminal_text(std::string(take_item(lines, '\n'))));
}

// Mistakes begin with their file and line, as those of a compiler.
Exit report_mistakes(Error error) {
  if (error.code != ErrorCode::kInvalidArgument) return std::unexpected(std::move(error));
  print_lines(error.message);
  fmt::print(stderr, "covey: nothing was changed\n");
  return kExitUsage;
}

void print_file_plan(const api::FileSteps& plan) {
  for (const api::FileStep& step : plan.steps) {
    fmt::print("{} {}\n", step.action, terminal_text(entry_title(step.kind, step.name)));
    for (const std::string& change : step.changes) fmt::print("    {}\n", terminal_text(change));
  }
  for (const std::string& note : plan.notes) fmt::print("! {}\n", terminal_text(note));
  std::fflush(stdout);
}

Result<api::FileSteps> take_steps(const Cli& cli, const api::ClusterFile& file, size_t planned) {
  UvLoop clock("covey");
  ProgressLine progress(clock);
  api::FileSteps all;
  do {
    // Somebody else may change back what it sets.
    if (all.steps.size() > 2 * planned + 100) {
      all.failure =
          "the cluster still differs from the file after more than twice the planned number of "
          "steps";
      break;
    }
    progress.show(fmt::format("{} of {}", all.steps.size(), human_count(planned, "step")));
    auto taken = cli.ask(api::kApplyFile, file);
    if (!taken && all.steps.empty()) return taken;
    if (!taken) taken = api::FileSteps{.left = all.left, .failure = taken.error().message};
    taken->steps.insert(taken->steps.begin(), all.steps.begin(), all.steps.end());
    all = std::move(*taken);
  } while (all.left > 0 && all.failure.empty());
  return all;
}

Exit run_apply(const Cli& cli, const ApplyOptions& options) {
  auto file = load_cluster_file(options.file);
  if (file.is(ErrorCode::kInvalid)) return usage_error(file.error().message);
  if (!file) return report_mistakes(file.error());
  file->prune = options.prune;
  auto plan = cli.ask(api::kPlanFile, *file);
  if (!plan) return report_mistakes(plan.error());
  if (!cli.json) print_file_plan(*plan);
  if (options.check) {
    if (cli.json)
      print_json(*plan);
    else
      fmt::print("{} planned; nothing was changed\n", human_count(plan->steps.size(), "step"));
    return kExitOk;
  }
  const auto taken = take_steps(cli, *file, plan->steps.size());
  if (!taken) return report_mistakes(taken.error());
  const std::string count = human_count(taken->steps.size(), "step");
  if (cli.json) print_json(*taken);
  if (!taken->failure.empty()) {
    print_lines(
        fmt::format("covey: {}\n{} applied, {} remaining; fix the error and run the command again",
                    taken->failure, count, taken->left));
    return kExitFailed;
  }
  if (!cli.json)
    fmt::print("{}; the cluster matches the file\n",
               taken->steps.empty() ? "nothing to do" : count + " applied");
  return kExitOk;
}

Exit run_export(const Cli& cli, api::ExportRequest request) {
  while (request.secrets_in.size() > 1 && request.secrets_in.ends_with('/'))
    request.secrets_in.pop_back();
  TRY(api::ExportedFile exported, cli.ask(api::kExportFile, request));
  const std::string& folder = request.secrets_in;
  if (!folder.empty() && ::mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return fail(ErrorCode::kIo, fmt::format("cannot create {}: {}", folder, std::strerror(errno)));
  for (auto& [path, secret] : exported.files) {
    TRY_STATUS(replace_private(path, std::exchange(secret, "written") + "\n"));
  }
  cli.json ? print_json(exported) : fmt::print("{}", exported.text);
  for (const std::string& what : exported.left_out) print_lines("covey: not exported: " + what);
  return kExitOk;
}

}  // namespace

void add_apply_commands(Command root) {
  auto& options = root.arguments<ApplyOptions>();
  root.add("apply", "update buckets, users, keys and other resources to match a cluster file",
           run_apply, options)
      .example("covey apply cluster.toml --check\n  covey apply cluster.toml")
      .revokes()
      .json()
      .option("file", options.file, "the cluster file, such as one written by `covey export`")
      .required()
      .option("--check", options.check, "only print the plan")
      .option("--prune", options.prune,
              "remove resources that an earlier apply created and the file no longer lists, except "
              "non-empty buckets");
  auto& request = root.arguments<api::ExportRequest>();
  root.add("export", "print this cluster's configuration as a cluster file", run_export, request)
      .example("covey export --secrets secrets > cluster.toml")
      .json()
      .option(
          "--secrets", request.secrets_in,
          "write secrets to this directory and refer to them in the file (default: omit secrets)");
}

}  // namespace covey
