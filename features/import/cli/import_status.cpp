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
    "there is no import; covey import minio --help says how to start one";

// Only failed bodies are left: they may never come.
bool bodies_are_stuck(const Json& import) {
  const uint64_t far = number_of(import, "far_versions");
  return text_of(import, "phase") == "open" && flag_of(import, "counted") && far > 0 &&
         far <= number_of(import, "failed_bodies");
}

bool import_has_arrived(const Json& import) {
  const std::string phase = text_of(import, "phase");
  if (phase == "open") return has_all_bodies(import) || bodies_are_stuck(import);
  return phase == "following" || phase == "closed" || phase == "none";
}

}  // namespace

Json request_import(const CliOptions& options, int& exit_code) {
  Json state = request(options, "GET", "/v1/import", {}, exit_code);
  if (exit_code == kExitOk && text_of(state, "phase") == "none") exit_code = usage_error(kNoImport);
  return state;
}

int run_import_status(const CliOptions& options, const ImportOptions& import) {
  int code = kExitOk;
  Json state = request(options, "GET", "/v1/import", {}, code);
  if (code == kExitOk && import.wait && !import_has_arrived(state)) {
    auto ends = [](const Json& now) { return import_has_arrived(now) || flag_of(now, "paused"); };
    const Result<Json> reached = ImportFollower(options).until(ends, kImportAskedEvery);
    if (!reached) return import_failed(reached.error(), "The import itself keeps trying.");
    state = request(options, "GET", "/v1/import", {}, code);
  }
  if (code != kExitOk) return code;
  if (options.json)
    print_json(state);
  else if (text_of(state, "phase") == "none")
    fmt::print("{}\n", kNoImport);
  else
    fmt::print("{}", import_details(state));
  const bool in_vain =
      bodies_are_stuck(state) || (flag_of(state, "paused") && !import_has_arrived(state));
  return import.wait && in_vain ? kExitFailed : kExitOk;
}

int run_import_check(const CliOptions& options, const ImportOptions& import) {
  int code = kExitOk;
  const Json state = request_import(options, code);
  if (code != kExitOk) return code;
  const bool before_switch = number_of(state, "opened_ms") == 0;
  const bool waits = number_of(part_of(state, "way_back"), "waiting") > 0;
  Comparison check(options, "/v1/import/check");
  if (code = check.compare({{"all", import.all}}); code != kExitOk) return code;
  if (import.all && !check.sums.contains("unsampled"))
    return import_failed({ErrorCode::kNotImplemented,
                          "this node runs an older release, which has only compared a sample"},
                         "Restart the node with this release, and check again.");
  if (options.json) {
    print_json({{"compared", check.compared},
                {"details", part_of(check.sums, "details")},
                {"bodies", number_of(check.sums, "bodies")},
                {"unsampled", part_of(check.sums, "unsampled")},
                {"differing", check.differing},
                {"differences", check.differences}});
    return check.exit_code();
  }
  fmt::print("{} in what was compared:\n{}", check.conclude(), check_extent_text(check.sums));
  if (check.differing > 0 && (before_switch || waits))
    fmt::print("What applications have written just now may still be on its way: check again.\n");
  const auto is_at_risk = [](const Json& one) { return flag_of(one, "at_risk"); };
  if (!before_switch && std::ranges::any_of(check.differences, is_at_risk))
    fmt::print(
        "The old store may have data that is not here. Copy such objects here with an S3 client, "
        "or delete them there.\n");
  if (flag_of(state, "minio")) fmt::print(stderr, "! {}\n", kMinioHidesObjects);
  if (check.differing == 0 && text_of(state, "phase") == "open" && has_all_bodies(state))
    fmt::print("Next: covey import finish\n");
  return check.exit_code();
}

void ImportCommands::print_status(const Json& status) const {
  if (auto import = status.find("import"); import != status.end())
    fmt::print("import from {}: {}\n", text_of(*import, "address"), import_text(*import));
}

}  // namespace covey
