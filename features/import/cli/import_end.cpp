// import: finish and cancel.
#include <fmt/format.h>

#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_follower.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

// `risk`: empty if the node will refuse, so that nobody is asked in vain.
int end_import(const CliOptions& options, const std::vector<std::string>& wishes,
               const std::string& risk, const std::string& told) {
  if (!options.yes && !risk.empty()) {
    fmt::print(stderr, "! {}\n", risk);
    if (!confirmed()) return kExitFailed;
  }
  ImportFollower follower(options);
  Result<Json> done;
  for (const std::string& verb : wishes)
    if (done) done = follower.carry_out(verb, options.force);
  if (!done)
    return import_failed(done.error(), done.is(ErrorCode::kCancelled)
                                           ? "It goes on: covey import status shows how far it is."
                                           : "");
  if (options.json)
    print_json(*done);
  else
    fmt::print("{}\n", told);
  return kExitOk;
}

std::string risk_of_finish(const Json& state, bool force) {
  std::string risk =
      fmt::format("After this {} is neither read nor written, and there is no way back.",
                  text_of(state, "address"));
  if (const uint64_t failed = number_of(state, "failed"); failed > 0)
    risk += fmt::format("\n! {} did not come: covey import status", human_count(failed, "key"));
  if (flag_of(state, "minio")) risk += fmt::format("\n! {}", kMinioHidesObjects);
  risk += force ? "\n! The stores are not compared. What only the old store has stays behind."
                : "\n! Only names, sizes and ETags are compared now. `covey import check --all` "
                  "also compares metadata, tags, retention and legal holds.";
  if (!force || has_all_bodies(state)) return risk;
  const std::string count = flag_of(state, "counted")
                                ? std::to_string(number_of(state, "far_versions"))
                                : "not counted yet";
  return risk + "\n! Versions whose bodies have not come are removed here: " + count;
}

}  // namespace

int run_import_finish(const CliOptions& options, const ImportOptions& import) {
  int code = kExitOk;
  const Json state = request_import(options, code);
  if (code != kExitOk) return code;
  const bool open = text_of(state, "phase") == "open";
  // With --yes the node decides, by a count of its own.
  if (open && !options.yes && !options.force && number_of(state, "far_versions") > 0)
    return import_failed({ErrorCode::kInvalid, "it is too early: " + import_text(state)},
                         "covey import status --wait waits for the bodies. --force removes the "
                         "versions whose bodies have not come.");
  return end_import(options, {"finish"}, open ? risk_of_finish(state, options.force) : "",
                    fmt::format("The import is finished{}. This cluster no longer uses {}.",
                                options.force ? " without a comparison"
                                              : " after a comparison of names, sizes and ETags",
                                text_of(state, "address")));
}

int run_import_cancel(const CliOptions& options, const ImportOptions& import) {
  int code = kExitOk;
  const Json state = request_import(options, code);
  if (code != kExitOk) return code;
  const std::string phase = text_of(state, "phase");
  std::string risk = fmt::format("What came from {} is removed here. Nothing is removed there.",
                                 text_of(state, "address"));
  std::vector<std::string> wishes{"cancel"};
  const bool hurries = phase == "closing" && options.force;
  if (hurries) wishes.insert(wishes.begin(), "back");
  if (hurries) risk += "\n! The old store will never get the writes that still wait.";
  return end_import(
      options, wishes,
      hurries || phase == "names" || phase == "following" || phase == "closed" ? risk : "",
      number_of(state, "opened_ms") == 0
          ? "The import is cancelled."
          : "The import is cancelled. Its users and keys stay, and so do objects that were written "
            "here, with their buckets.");
}

}  // namespace covey
