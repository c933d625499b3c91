#include "features/import/cli/import_follower.h"

#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

constexpr std::chrono::milliseconds kImportStepAskedEvery{100};  // applications wait for a switch
constexpr int kImportStepTries = 7;  // outlasts the lock of a node that has crashed
constexpr std::chrono::seconds kImportPatience{300};

// The node's own codes would be mistaken for those of the follower.
template <class Answer>
Result<Answer> with_follower_code(Result<Answer> answer) {
  if (const int status = answer ? 0 : refusal_status(answer.error()); status != 0)
    answer.error().code = status == 503 ? ErrorCode::kOverloaded : ErrorCode::kInvalid;
  return answer;
}

}  // namespace

Result<api::ImportAttempt> ImportFollower::request(ImportStepCall step, bool force) const {
  // A node may die just when the applications have been pointed here. The same request counts once.
  for (int tries = 1;; ++tries) {
    auto stored = with_follower_code(cli_.ask(step, {force}));
    if (!stored.is(ErrorCode::kOverloaded) || tries == kImportStepTries) return stored;
    ::sleep(1);
  }
}

Result<api::ImportState> ImportFollower::until(
    const std::function<bool(const api::ImportState&)>& reached, std::chrono::milliseconds every) {
  ProgressLine progress(clock_);
  for (TimePoint well_at = now();;) {
    auto state = with_follower_code(cli_.ask(api::kGetImport, {.brief = true}));
    if (state && (state->phase == "none" || reached(*state))) return state;
    if (state && progress_of(*state).error.empty()) well_at = now();
    if (now() - well_at > kImportPatience) {
      TRY_STATUS(state);
      return fail(ErrorCode::kInvalid, "the import is stalled: " + progress_of(*state).error);
    }
    progress.show(state ? import_text(*state) : terminal_text(state.error().message));
    TRY_STATUS(interruption_.sleep(every));
  }
}

Result<api::ImportState> ImportFollower::await(const api::ImportAttempt& stored) {
  auto answered = [&](const api::ImportState& state) {
    if (is_replaced(stored, state)) return true;
    // The import's row is removed a moment after the answer.
    return progress_of(state).answered >= stored.attempt && state.phase != "ending";
  };
  TRY(api::ImportState state, until(answered, kImportStepAskedEvery));
  if (state.phase == "none") return state;
  if (is_replaced(stored, state))
    return fail(ErrorCode::kInvalid, "the import was changed by another command");
  if (std::string refusal = progress_of(state).refusal; !refusal.empty())
    return fail(ErrorCode::kDenied, std::move(refusal));
  return state;
}

Result<api::ImportState> ImportFollower::carry_out(ImportStepCall step, bool force) {
  TRY(const api::ImportAttempt stored, request(step, force));
  TRY(api::ImportState state, await(stored));
  const bool ends =
      step.number == api::kFinishImport.number || step.number == api::kCancelImport.number;
  if (state.phase == "none" && !ends)
    return fail(ErrorCode::kInvalid, "the import was ended by another command");
  return state;
}

int import_failed(const Error& error, const std::string& then) {
  fmt::print(stderr, "covey: {}\n{}", terminal_text(error.message),
             then.empty() ? "" : then + "\n");
  return error.code == ErrorCode::kUnavailable ? kExitNoNode : kExitFailed;
}

}  // namespace covey
