#include "features/import/cli/import_follower.h"

#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

constexpr std::chrono::milliseconds kWishAskedEvery{100};  // applications wait for a switch
constexpr int kWishTries = 5;
constexpr std::chrono::seconds kImportPatience{300};

}  // namespace

Result<Json> ImportFollower::ask(const std::string& method, const std::string& target,
                                 const Json& body) const {
  TRY(const Config config, load_config(find_config(options_.config)));
  TRY(AdminReply reply, ask_admin(config, method, target, body));
  if (reply.status == 200) return std::move(reply.json);
  return fail(reply.status == 503 ? ErrorCode::kOverloaded : ErrorCode::kInvalid,
              text_of(reply.json, "message", "the node's answer is damaged"));
}

Result<Json> ImportFollower::wish(const std::string& verb, bool force) const {
  // A node may die just when the applications have been pointed here. The same wish counts once.
  for (int tries = 1;; ++tries) {
    Result<Json> stored = ask("POST", "/v1/import/" + verb, force ? Json{{"force", true}} : Json());
    if (!stored.is(ErrorCode::kOverloaded) || tries == kWishTries) return stored;
    ::sleep(1);
  }
}

Result<Json> ImportFollower::until(const std::function<bool(const Json&)>& reached,
                                   std::chrono::milliseconds every) {
  ProgressLine progress(clock_);
  for (TimePoint well_at = now();;) {
    const Result<Json> state = ask("GET", "/v1/import", {{"brief", true}});
    if (state && (text_of(*state, "phase") == "none" || reached(*state))) return state;
    if (state && text_of(*state, "error").empty()) well_at = now();
    if (now() - well_at > kImportPatience) {
      TRY_STATUS(state);
      return fail(ErrorCode::kInvalid, "the import does not go on: " + text_of(*state, "error"));
    }
    progress.show(state ? import_text(*state) : terminal_text(state.error().message));
    TRY_STATUS(interruption_.sleep(every));
  }
}

Result<Json> ImportFollower::await(const Json& stored) {
  const uint64_t attempt = number_of(stored, "attempt");
  auto replaced = [&](const Json& state) {
    return number_of(state, "attempt") > attempt || text_of(state, "id") != text_of(stored, "id");
  };
  auto answered = [&](const Json& state) {
    if (replaced(state)) return true;
    // The import's row is removed a moment after the answer.
    return number_of(state, "answered") >= attempt && text_of(state, "phase") != "ending";
  };
  TRY(Json state, until(answered, kWishAskedEvery));
  if (text_of(state, "phase") == "none") return state;
  if (replaced(state))
    return fail(ErrorCode::kInvalid, "another command has changed the import meanwhile");
  if (std::string refusal = text_of(state, "refusal"); !refusal.empty())
    return fail(ErrorCode::kDenied, std::move(refusal));
  return state;
}

Result<Json> ImportFollower::carry_out(const std::string& verb, bool force) {
  TRY(const Json stored, wish(verb, force));
  TRY(Json state, await(stored));
  if (text_of(state, "phase") == "none" && verb != "finish" && verb != "cancel")
    return fail(ErrorCode::kInvalid, "another command has ended the import meanwhile");
  return state;
}

int import_failed(const Error& error, const std::string& then) {
  fmt::print(stderr, "covey: {}\n{}", terminal_text(error.message),
             then.empty() ? "" : then + "\n");
  return error.code == ErrorCode::kUnavailable ? kExitNoNode : kExitFailed;
}

}  // namespace covey
