// meta: what the asked node keeps for a rebuild of its metadata.
#include <chrono>
#include <thread>

#include "base/core/text.h"
#include "box/offline.h"
#include "box/rebuild.h"
#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

constexpr auto kPoll = std::chrono::milliseconds(300);

void print_kept(const api::SnapshotList& kept) {
  TextTable table({"SNAPSHOT", "MADE", "", "SIZE"});
  for (const api::Snapshot& file : kept.snapshots) {
    table.add(
        {file.name, human_time(file.made_ms), human_ago(file.age_ms), human_size(file.bytes)});
  }
  fmt::print("{}archived journals: {}\n", table.str(), human_size(kept.journal_bytes));
  if (kept.covered)
    fmt::print("this node's metadata can be rebuilt from its data directories\n");
  else
    fmt::print("! this node's metadata cannot be rebuilt yet; run `covey meta snapshot`\n");
  if (!kept.trouble.empty()) fmt::print("! {}\n", kept.trouble);
}

Exit run_meta_snapshot(const Cli& cli, bool only_list) {
  TRY(api::SnapshotList kept, cli.ask(api::kGetSnapshots));
  if (!only_list) {
    const uint64_t before = kept.attempts;
    TRY(kept, cli.ask(api::kTakeSnapshot));
    while (kept.attempts == before) {
      std::this_thread::sleep_for(kPoll);
      TRY(kept, cli.ask(api::kGetSnapshots));
    }
  }
  cli.json ? print_json_line(kept) : print_kept(kept);
  return kept.covered && (only_list || kept.trouble.empty()) ? kExitOk : kExitFailed;
}

Exit run_meta_rebuild(const Cli& cli, const RebuildOptions& options) {
  if (options.node == options.cluster) {
    fmt::print(stderr, "either --node or --cluster is required; see `covey meta rebuild --help`\n");
    return kExitUsage;
  }
  TRY(const Config config, cli.config());
  std::optional<Rebuild> rebuild;
  Status done = offline(config, config.log_level, [&](Runtime runtime) {
    rebuild.emplace(runtime, config, options);
    return rebuild->run();
  });
  const std::vector<std::string> story = rebuild ? rebuild->story() : std::vector<std::string>();
  if (cli.json) print_json(std::map<std::string, std::vector<std::string>>{{"steps", story}});
  if (!cli.json && !story.empty()) fmt::print("{}\n", joined(story, "\n"));
  TRY_STATUS(done);
  return kExitOk;
}

}  // namespace

void add_meta_commands(Command root) {
  Command meta = root.group("meta", "snapshot or rebuild this node's metadata");
  bool& only_list = root.arguments<bool>();
  meta.add("snapshot",
           "write a verified snapshot to the first data directory now; exits with status 0 on "
           "success",
           run_meta_snapshot, only_list)
      .json()
      .option(
          "--list", only_list,
          "only list the snapshots; exits with status 0 if the metadata can be rebuilt from them");
  auto& rebuild = root.arguments<RebuildOptions>();
  meta.add("rebuild", "rebuild the metadata from the data directories; the node must be stopped",
           run_meta_rebuild, rebuild)
      .example("covey meta rebuild --node && covey serve")
      .json()
      .option("--node", rebuild.node,
              "use when the other nodes are healthy: this node rejoins the cluster with a new ID "
              "and replaces its old entry")
      .option("--cluster", rebuild.cluster,
              "use when most nodes have lost their metadata: restore this node's metadata to its "
              "previous state")
      .excludes("--node")
      .option("--replace", rebuild.replace, "move existing metadata aside")
      .option("--accept-loss", rebuild.accept_loss,
              "with --cluster, continue even if acknowledged writes may be missing");
}

}  // namespace covey
