// import: finish and cancel.
#include "cli/print.h"
#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_follower.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

// `risk`: empty if the node will refuse, so that nobody is asked in vain.
int end_import(const Cli& cli, const ImportStepOptions& given,
               const std::vector<ImportStepCall>& steps, const std::string& risk,
               const std::string& told) {
  if (!risk.empty()) {
    fmt::print(stderr, "! {}\n", risk);
    if (!given.yes && !confirmed()) return kExitFailed;
  }
  ImportFollower follower(cli);
  Result<api::ImportState> done;
  for (const ImportStepCall step : steps)
    if (done) done = follower.carry_out(step, given.force);
  if (!done)
    return import_failed(done.error(), done.is(ErrorCode::kCancelled)
                                           ? "The operation continues in the background; run "
                                             "`covey import status` to see its progress."
                                           : "");
  cli.json ? print_json(*done) : fmt::print("{}\n", told);
  return kExitOk;
}

std::string risk_of_finish(const api::ImportState& state, bool force) {
  std::string risk = fmt::format(
      "This cluster will stop reading from and writing to {}, and rollback will no longer be "
      "possible.",
      state.address);
  if (const uint64_t failed = progress_of(state).failed; failed > 0)
    risk += fmt::format("\n! {} failed to import; see `covey import status`.",
                        human_count(failed, "key"));
  risk += fmt::format("\n! {}{}", progress_of(state).minio ? "" : "If the source store is MinIO: ",
                      kMinioHidesObjects);
  risk += force ? "\n! The stores will not be compared. Data that exists only in the source store "
                  "will not be imported."
                : "\n! Only keys, sizes and ETags will be compared. Run `covey import check --all` "
                  "to also compare metadata, tags, retention and legal holds.";
  if (!force || has_all_bodies(state)) return risk;
  const std::string count = progress_of(state).counted
                                ? std::to_string(progress_of(state).far_versions)
                                : "not counted yet";
  return risk +
         "\n! Versions that will be removed from this cluster because their data has not been "
         "copied: " +
         count;
}

Exit run_import_finish(const Cli& cli, const ImportStepOptions& given) {
  TRY(const api::ImportState state, ask_import(cli));
  const bool open = state.phase == "open";
  // With --yes the node decides, by a count of its own.
  if (open && !given.yes && !given.force && progress_of(state).far_versions > 0)
    return import_failed(
        {ErrorCode::kInvalid, "cannot finish the import yet: " + import_text(state)},
        "Run `covey import status --wait` to wait for the remaining data, or use --force to remove "
        "the versions whose data has not been copied.");
  return end_import(
      cli, given, {api::kFinishImport}, open ? risk_of_finish(state, given.force) : "",
      fmt::format("Import finished{}. This cluster no longer uses {}.",
                  given.force ? " without a comparison" : " after comparing keys, sizes and ETags",
                  state.address));
}

Exit run_import_cancel(const Cli& cli, const ImportStepOptions& given) {
  TRY(const api::ImportState state, ask_import(cli));
  const std::string& phase = state.phase;
  std::string risk = fmt::format(
      "The data imported from {} will be removed from this cluster. Nothing will be removed from "
      "the source store.",
      state.address);
  std::vector<ImportStepCall> steps{api::kCancelImport};
  const bool hurries = phase == "closing" && given.force;
  if (hurries) steps.insert(steps.begin(), api::kSwitchImportBack);
  if (hurries) risk += "\n! Pending writes will never be sent to the source store.";
  return end_import(
      cli, given, steps,
      hurries || phase == "names" || phase == "following" || phase == "closed" ? risk : "",
      progress_of(state).opened_ms == 0
          ? "Import cancelled."
          : "Import cancelled. Imported users and access keys were kept. Objects written to this "
            "cluster were also kept, along with their buckets.");
}

}  // namespace

void add_import_end(Command group) {
  auto& given = group.arguments<ImportStepOptions>();
  group
      .add("finish",
           "finish the import; rollback is no longer possible and the source store is no longer "
           "needed",
           run_import_finish, given)
      .example("covey import finish")
      .json()
      .option("--force", given.force,
              "skip the comparison and finish even if data is missing; versions with missing data "
              "are removed from this cluster")
      .option("--yes", given.yes, "skip confirmation");
  group
      .add("cancel",
           "cancel the import and remove the imported data (before the switch or after a "
           "rollback); nothing is removed from the source store",
           run_import_cancel, given)
      .example("covey import cancel")
      .json()
      .option("--force", given.force,
              "do not wait for the rollback to finish sending writes to the source store")
      .option("--yes", given.yes, "skip confirmation");
}

}  // namespace covey
