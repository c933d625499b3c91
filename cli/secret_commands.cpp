// invite, secret.
#include <fmt/format.h>
#include <unistd.h>

#include "cli/commands.h"
#include "config/config.h"

namespace covey {
namespace {

constexpr int kRotationPollMicros = 200'000;

std::string joined(const Json& names) {
  std::string text;
  for (const Json& name : names)
    if (name.is_string()) text += (text.empty() ? "" : ", ") + name.get<std::string>();
  return text;
}

std::string rotation_line(const Json& state) {
  if (!flag_of(state, "rotating"))
    return fmt::format("no rotation is under way; the secret in use is {}",
                       text_of(state, "secret_id"));
  std::string waits = joined(state["waits"]);
  return fmt::format("secret rotation: {}{}",
                     text_of(state, "phase") == "staged"
                         ? "nodes receive the next secret and still use the old one"
                         : "nodes use the new secret and still accept the old one",
                     waits.empty() ? "" : "; waiting for " + waits);
}

int print_state(const CliOptions& options, const Json& state) {
  if (options.json)
    fmt::print("{}\n", dump(state));
  else
    fmt::print("{}\n", rotation_line(state));
  return flag_of(state, "rotating") ? kExitFailed : kExitOk;
}

}  // namespace

int run_invite(const CliOptions& options) {
  auto valid = parse_duration(options.expires);
  if (!valid) return usage_error("--expires takes a time such as 10m, 1h or 7d");
  int code = kExitOk;
  Json body;
  body["expires_s"] = valid->count();
  Json reply = request(options, "POST", "/v1/invite", body, code);
  if (code != kExitOk) return code;
  if (options.json)
    fmt::print("{}\n", dump(reply));
  else
    fmt::print(
        "run this on each further box within {}; keep the token secret, since anybody who has it "
        "can join:\n"
        "  covey join {} --serve\n",
        options.expires, text_of(reply, "token"));
  return code;
}

int run_secret_status(const CliOptions& options) {
  int code = kExitOk;
  Json state = request(options, "GET", "/v1/secret", {}, code);
  return code == kExitOk ? print_state(options, state) : code;
}

int run_secret_show(const CliOptions& options) {
  int code = kExitOk;
  Json wish;
  wish["show"] = true;  // a POST, so that the audit log has it
  Json answer = request(options, "POST", "/v1/secret", wish, code);
  if (code == kExitOk) fmt::print("{}\n", text_of(answer, "secret"));
  return code;
}

int run_secret_rotate(const CliOptions& options) {
  int code = kExitOk;
  Json body;
  body["force"] = options.force;
  Json state = request(options, "POST", "/v1/secret", body, code);
  if (code != kExitOk) return code;
  std::string others = joined(state["not_members"]), said;
  if (!others.empty())
    fmt::print(
        stderr,
        "these nodes are not members, do not get the new secret and need a new invitation: {}\n",
        others);
  // Until the rotation is done, or waits for a node that is down.
  while (!options.no_wait && flag_of(state, "rotating") && !flag_of(state, "away")) {
    if (std::string line = rotation_line(state); !options.json && line != said)
      fmt::print("{}\n", said = line);
    std::fflush(stdout);
    ::usleep(kRotationPollMicros);
    state = request(options, "GET", "/v1/secret", {}, code);
    if (code != kExitOk) return code;
  }
  if (flag_of(state, "rotating") || options.json) {
    code = print_state(options, state);
    if (flag_of(state, "away"))
      fmt::print(stderr,
                 "the rotation continues when they are up; to finish without them: covey secret "
                 "rotate --force\n");
    return options.no_wait ? kExitOk : code;
  }
  fmt::print("done: the old secret is no longer accepted; the one in use is {}\n",
             text_of(state, "secret_id"));
  return kExitOk;
}

}  // namespace covey
