// import: switch and back, which move the applications.
#include <fmt/format.h>
#include <unistd.h>

#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_follower.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

class ImportSwitch {
 public:
  ImportSwitch(const CliOptions& options, const ImportOptions& import, Json before)
      : options_(options), import_(import), before_(std::move(before)), follower_(options) {}

  int run() {
    tell_open_uploads();
    const Result<Json> prepared = follower_.wish("prepare", false);
    if (!prepared) return import_failed(prepared.error());
    if (const Status pointed = point_applications(*prepared); !pointed)
      return give_up(pointed.error());
    const Result<Json> open = follower_.carry_out("switch", options_.force);
    if (open.is(ErrorCode::kDenied)) return give_up(open.error());
    if (!open)
      return import_failed(open.error(),
                           "The switch may still happen: covey import status says whether it has.");
    return tell_done(*open);
  }

 private:
  // It is no reason to stop that the old store does not tell.
  void tell_open_uploads() {
    const auto config = load_config(find_config(options_.config));
    if (!config) return;
    const auto reply = ask_admin(*config, "GET", "/v1/import/uploads");
    if (!reply || reply->status != 200) return;
    open_uploads_ = number_of(reply->json, "open_uploads");
    if (*open_uploads_ > 0)
      fmt::print(stderr,
                 "! open in the old store: {} ({}). An upload that is still open at the switch "
                 "does not come, and its client has to begin again\n",
                 human_count(*open_uploads_, "multipart upload"),
                 names_in(part_of(reply->json, "buckets")));
  }

  Status point_applications(const Json& prepared) {
    TRY(const Json state, follower_.await(prepared));
    if (const uint64_t failed = number_of(state, "failed"); failed > 0 && !options_.force)
      return fail(ErrorCode::kInvalid,
                  fmt::format("{} did not come, and would be missing here. covey import status "
                              "says why; --force switches all the same",
                              human_count(failed, "key")));
    Interruption& interruption = follower_.interruption();
    TRY_STATUS(interruption.sleep({}));
    maybe_pointed_ = true;
    if (import_.run.empty() && !options_.yes) {
      TRY_STATUS(interruption.wait_for_enter(fmt::format(
          "This cluster has caught up. Now point the applications to {}, or stop them.\n"
          "Their requests wait here for up to 20 s. Press Enter at once when that is done; "
          "Ctrl-C gives up. ",
          own_s3_endpoint(options_))));
    }
    paused_at_ = follower_.now();
    return import_.run.empty() ? Status() : interruption.run(import_.run);
  }

  // The wish comes first: a terminal that was closed takes no text.
  int give_up(const Error& why) {
    const Result<Json> undone = follower_.wish("copy", false);
    std::string then = "The switch has not happened, and the old store is still the one in use.";
    if (maybe_pointed_)
      then += fmt::format(
          " Applications that point here get 503: point them back to {}, or run "
          "covey import switch again.",
          text_of(before_, "address"));
    if (!undone) then += "\nThe switch could not be called off: " + undone.error().message;
    return import_failed(why, then);
  }

  int tell_done(const Json& state) const {
    const int64_t paused_ms = ms_of(follower_.now() - paused_at_);
    if (options_.json) {
      Json json = state;
      json["paused_ms"] = paused_ms;
      json["open_uploads"] = open_uploads_ ? Json(*open_uploads_) : Json();
      return print_json(json), kExitOk;
    }
    fmt::print("The buckets are open. Writes were paused for {}{}.\n", human_span(paused_ms),
               import_.run.empty() ? ", from when the applications were ready" : "");
    if (!has_all_bodies(state))
      fmt::print("Keep the old store running: bodies that have not come yet are read there.\n");
    if (!flag_of(state, "no_way_back"))
      fmt::print("What is written here also goes to the old store; covey import back returns.\n");
    fmt::print("Next: {}\n", import_next(state));
    return kExitOk;
  }

  const CliOptions& options_;
  const ImportOptions& import_;
  const Json before_;
  ImportFollower follower_;
  std::optional<uint64_t> open_uploads_;
  bool maybe_pointed_ = false;
  TimePoint paused_at_;
};

}  // namespace

int run_import_switch(const CliOptions& options, const ImportOptions& import) {
  int code = kExitOk;
  const Json state = request_import(options, code);
  if (code != kExitOk) return code;
  if (text_of(state, "phase") != "following") {
    const std::string next = import_next(state);
    return import_failed({ErrorCode::kInvalid, "no switch is possible now: " + import_text(state)},
                         next.empty() ? next : "Next: " + next);
  }
  if (import.run.empty() && !options.yes && ::isatty(STDIN_FILENO) != 1) {
    fmt::print(stderr,
               "nothing was changed; add --run COMMAND, which points the applications here, or "
               "--yes if they are stopped\n");
    return kExitFailed;
  }
  return ImportSwitch(options, import, state).run();
}

int run_import_back(const CliOptions& options, const ImportOptions& import) {
  int code = kExitOk;
  Json state = request_import(options, code);
  if (code != kExitOk) return code;
  const std::string address = text_of(state, "address"), phase = text_of(state, "phase");
  const bool loses = options.force || flag_of(state, "no_way_back");
  if (!options.yes && (phase == "open" || (phase == "closing" && options.force))) {
    fmt::print(stderr,
               "! The buckets close here for good. Applications get 503 until they point to {}.\n",
               address);
    if (loses) fmt::print(stderr, "! What was written here and is not there will be missing.\n");
    if (!confirmed()) return kExitFailed;
  }
  ImportFollower follower(options);
  const Result<Json> done = follower.carry_out("back", options.force);
  if (!done)
    return import_failed(done.error(), done.is(ErrorCode::kCancelled)
                                           ? "It goes on. To wait for it: covey import back"
                                           : "");
  const std::string hint = fmt::format("Point the applications to {} now.", address);
  if (!import.run.empty())
    if (const Status ran = follower.interruption().run(import.run); !ran)
      return import_failed(ran.error(), "The buckets are closed here. " + hint);
  if (options.json) return print_json(*done), kExitOk;
  const std::string left_out = names_in(part_of(part_of(state, "way_back"), "left_out"));
  if (!left_out.empty())
    fmt::print("! The old store does not take these, so objects went without them: {}\n", left_out);
  fmt::print(
      "The buckets are closed here{}.{}\n"
      "Next: covey import cancel removes what was imported\n",
      loses ? "" : ", and the old store has the last writes", import.run.empty() ? " " + hint : "");
  return kExitOk;
}

}  // namespace covey
