// import: prepare, switch and back, which move the applications.
#include <unistd.h>

#include "cli/print.h"
#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_follower.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

class ImportSwitch {
 public:
  ImportSwitch(const Cli& cli, const ImportStepOptions& given, api::ImportState state)
      : cli_(cli), given_(given), state_(std::move(state)), follower_(cli) {}

  int prepare() {
    tell_open_uploads();
    const auto state = follower_.carry_out(api::kPrepareImport, false);
    if (!state) return give_up(state.error());
    if (cli_.json) return print_json(*state), kExitOk;
    fmt::print("{}", import_details(*state));
    return kExitOk;
  }

  int run() {
    paused_at_ = follower_.now();
    Result<api::ImportAttempt> prepared = api::ImportAttempt();
    prepared->id = progress_of(state_).id, prepared->attempt = progress_of(state_).attempt;
    if (!given_.prepared) {
      tell_open_uploads();
      prepared = follower_.request(api::kPrepareImport, false);
    }
    if (!prepared) return import_failed(prepared.error());
    if (const Status pointed = point_applications(*prepared); !pointed)
      return give_up(pointed.error());
    const auto open = follower_.carry_out(api::kSwitchImport, given_.force);
    if (open.is(ErrorCode::kDenied)) return give_up(open.error());
    if (!open)
      return import_failed(open.error(),
                           "The switch may still complete; check with `covey import status`.");
    return tell_done(*open);
  }

 private:
  // It is no reason to stop that the old store does not tell.
  void tell_open_uploads() {
    const auto open = cli_.ask(api::kGetImportUploads);
    if (!open) return;
    open_uploads_ = open->open_uploads;
    if (*open_uploads_ > 0)
      fmt::print(stderr,
                 "! the source store has {} in progress ({}). Uploads that are still incomplete at "
                 "the switch are not imported and must be restarted by the client.\n",
                 human_count(*open_uploads_, "multipart upload"), names_in(open->buckets));
  }

  Status point_applications(const api::ImportAttempt& prepared) {
    TRY(const api::ImportState state, follower_.await(prepared));
    if (const uint64_t failed = progress_of(state).failed; failed > 0 && !given_.force)
      return fail(ErrorCode::kInvalid,
                  fmt::format("{} failed to import and would be missing from this cluster. Run "
                              "`covey import status` for details, or use --force to switch anyway",
                              human_count(failed, "key")));
    Interruption& interruption = follower_.interruption();
    TRY_STATUS(interruption.sleep({}));
    maybe_pointed_ = true;
    if (given_.run.empty() && !given_.yes) {
      TRY_STATUS(interruption.wait_for_enter(
          fmt::format("This cluster has caught up. Now point the applications to {}, or stop "
                      "them.\nTheir requests will be held for up to 20 s, so press Enter as soon "
                      "as you are done (Ctrl-C to abort). ",
                      own_s3_endpoint(cli_))));
    }
    // With --yes alone, the applications were stopped before this command began.
    if (!given_.yes || !given_.run.empty()) paused_at_ = follower_.now();
    return given_.run.empty() ? Status() : interruption.run(given_.run);
  }

  // The request comes first: a terminal that was closed takes no text.
  int give_up(const Error& why) {
    const auto undone = follower_.request(api::kCopyImport, false);
    std::string then = "The switch did not take place; the source store is still the active store.";
    if (maybe_pointed_)
      then += fmt::format(
          " Applications that point to this cluster will receive 503 errors. Point them back to "
          "{}, or run `covey import switch` again.",
          state_.address);
    if (!undone) then += "\nFailed to cancel the switch: " + undone.error().message;
    return import_failed(why, then);
  }

  int tell_done(const api::ImportState& state) const {
    const int64_t paused_ms = ms_of(follower_.now() - paused_at_);
    if (cli_.json)
      return print_json(api::ImportSwitchReport{state, paused_ms, open_uploads_}), kExitOk;
    fmt::print("The buckets are now accepting requests. Writes were paused for {}{}.\n",
               human_span(paused_ms),
               given_.run.empty() ? ", measured from when the applications were ready" : "");
    if (!has_all_bodies(state))
      fmt::print(
          "Keep the source store running; data that has not been copied yet is still read from "
          "it.\n");
    if (!progress_of(state).no_way_back)
      fmt::print(
          "New writes are also sent to the source store. To roll back, run `covey import back`.\n");
    fmt::print("Next: {}\n", import_next(state));
    return kExitOk;
  }

  const Cli& cli_;
  const ImportStepOptions& given_;
  const api::ImportState state_;  // when the command began
  ImportFollower follower_;
  std::optional<uint64_t> open_uploads_;
  bool maybe_pointed_ = false;
  TimePoint paused_at_;
};

template <bool kOnlyPrepares>
Exit run_import_switch(const Cli& cli, const ImportStepOptions& given) {
  TRY(const api::ImportState state, ask_import(cli));
  if (state.phase != "following") {
    const std::string next = import_next(state);
    return import_failed({ErrorCode::kInvalid, "cannot switch now: " + import_text(state)},
                         next.empty() ? next : "Next: " + next);
  }
  if (kOnlyPrepares) return ImportSwitch(cli, given, state).prepare();
  if (given.prepared && progress_of(state).wish != "prepare")
    return import_failed({ErrorCode::kInvalid, "the switch has not been prepared"},
                         "Next: covey import prepare");
  if (given.run.empty() && !given.yes && ::isatty(STDIN_FILENO) != 1) {
    fmt::print(stderr,
               "nothing was changed; use --run with a command that points the applications to this "
               "cluster, or --yes if they are stopped\n");
    return kExitFailed;
  }
  return ImportSwitch(cli, given, state).run();
}

Exit run_import_back(const Cli& cli, const ImportStepOptions& given) {
  TRY(const api::ImportState state, ask_import(cli));
  const std::string address = state.address, phase = state.phase;
  const bool loses = given.force || progress_of(state).no_way_back;
  if (!given.yes && (phase == "open" || (phase == "closing" && given.force))) {
    fmt::print(stderr,
               "! The imported buckets in this cluster will permanently stop accepting requests. "
               "Applications will receive 503 errors until they point to {}.\n",
               address);
    if (loses)
      fmt::print(
          stderr,
          "! Writes that have not reached the source store will be missing after the rollback.\n");
    if (!confirmed()) return kExitFailed;
  }
  ImportFollower follower(cli);
  const auto done = follower.carry_out(api::kSwitchImportBack, given.force);
  if (!done)
    return import_failed(done.error(), done.is(ErrorCode::kCancelled)
                                           ? "The rollback continues in the background; run `covey "
                                             "import back` again to wait for it."
                                           : "");
  const std::string hint = fmt::format("Point the applications to {} now.", address);
  if (!given.run.empty())
    if (const Status ran = follower.interruption().run(given.run); !ran)
      return import_failed(ran.error(), "The imported buckets no longer accept requests. " + hint);
  if (cli.json) return print_json(*done), kExitOk;
  const std::string left_out = state.way_back ? names_in(state.way_back->left_out) : "";
  if (!left_out.empty())
    fmt::print(
        "! Objects were sent without these attributes, which the source store does not accept: "
        "{}\n",
        left_out);
  fmt::print(
      "The imported buckets no longer accept requests{}.{}\nNext: run `covey import cancel` to "
      "remove the imported data\n",
      loses ? "" : ", and the final writes have reached the source store",
      given.run.empty() ? " " + hint : "");
  return kExitOk;
}

}  // namespace

void add_import_switch(Command group) {
  auto& given = group.arguments<ImportStepOptions>();
  group
      .add("prepare",
           "prepare for the switch while applications are still running, to reduce downtime",
           run_import_switch<true>, given)
      .example(
          "covey import prepare && ./stop-applications && covey import switch --prepared --yes")
      .json();
  group
      .add("switch",
           "switch applications to this cluster: copy the final changes and start accepting "
           "requests",
           run_import_switch<false>, given)
      .example("covey import switch\n  covey import switch --run ./point-to-covey")
      .json()
      .option("--run", given.run, "a shell command that points applications to this cluster")
      .option("--prepared", given.prepared,
              "do not repeat `covey import prepare`. Tags and locks that have changed since then "
              "may be missed")
      .option(
          "--force", given.force,
          "switch even if some objects failed to import; they will be missing from this cluster")
      .option(
          "--yes", given.yes,
          "do not wait for Enter; applications must be stopped or already point to this cluster");
}

void add_import_back(Command group) {
  auto& given = group.arguments<ImportStepOptions>();
  group
      .add("back",
           "roll back: stop serving the imported buckets and send the final writes to the source "
           "store",
           run_import_back, given)
      .example("covey import back --run ./point-to-minio")
      .json()
      .option("--run", given.run,
              "a shell command, run afterwards, that points applications back to the source store")
      .option("--force", given.force,
              "roll back even if some writes have not reached the source store")
      .option("--yes", given.yes, "skip confirmation");
}

}  // namespace covey
