// import: minio, s3, set, pause and resume.
#include <fmt/format.h>

#include <cstdlib>

#include "base/os/saved_text.h"
#include "cli/client.h"
#include "cli/secret_input.h"
#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

// Empty if the environment has none, or has the credentials of another key.
std::string token_in_environment(const std::string& key) {
  const char *token = std::getenv("AWS_SESSION_TOKEN"), *owner = std::getenv("AWS_ACCESS_KEY_ID");
  return token && (!owner || !*owner || key == owner) ? token : "";
}

// As put_way(), with the session token. A key that is given without a token has none.
Status put_old_store(Json& wish, const ImportOptions& import) {
  if (import.session_token_stdin && !import.session_token_file.empty())
    return fail(ErrorCode::kInvalid,
                "give --session-token-file or --session-token-stdin, not both");
  TRY_STATUS(put_way(wish, import, Blanks::kKept));
  Json& secrets = wish["secrets"];
  if (!import.session_token_file.empty()) {
    TRY(secrets["session_token"], secret_file("--session-token-file", import.session_token_file));
  } else if (import.session_token_stdin) {
    TRY(secrets["session_token"], secret_from_stdin("session token"));
  } else if (!import.key.empty()) {
    secrets["session_token"] = token_in_environment(import.key);
  }
  return {};
}

// Blanks around the secret are mostly a slip, but they may be a part of a password. So the old
// store decides: the node tries a secret there before it takes `wish`.
void drop_refused_blanks(const CliOptions& options, const std::string& target, Json& wish) {
  const std::string given = text_of(part_of(wish, "secrets"), "secret_key");
  const auto config = load_config(find_config(options.config));
  if (trim_blanks(given) == given || !config) return;
  const auto ask = [&] {
    return ask_admin(*config, "POST", target, wish, options.answer_within_s).value_or(AdminReply());
  };
  if (ask().status == 200) return;
  wish["secrets"]["secret_key"] = trim_blanks(given);
  // The first try may have failed for another reason, which the operator has to see.
  if (text_of(ask().json, "message").find("SignatureDoesNotMatch") != std::string::npos)
    wish["secrets"]["secret_key"] = given;
}

int start_import(const CliOptions& options, const ImportOptions& import, bool minio) {
  Json wish{{"minio", minio},
            {"users", minio && !import.no_users},
            {"buckets", import.buckets},
            {"owner", import.owner},
            {"way_back", !import.no_way_back},
            {"fast", import.fast},
            {"virtual_hosts", import.virtual_hosts}};
  if (const Status put = put_old_store(wish, import); !put) return usage_error(put.error().message);
  drop_refused_blanks(options, "/v1/import/survey", wish);
  int code = kExitOk;
  Json survey = request(options, "POST", "/v1/import/survey", wish, code);
  if (code != kExitOk) return code;
  const bool asks = !import.dry_run && !options.yes;
  if (!options.json || asks) fmt::print(options.json ? stderr : stdout, "{}", survey_text(survey));
  std::fflush(stdout);
  if (asks && !confirmed()) return kExitFailed;
  if (!import.dry_run) {
    request(options, "POST", "/v1/import/start", wish, code);
    if (code != kExitOk) return code;
    survey["started"] = true;
  }
  if (options.json)
    print_json(survey);
  else
    fmt::print("\n{}\n", import.dry_run ? "Nothing was changed."
                                        : "The import has begun. Next: covey import status --wait");
  return code;
}

int adjust_import(const CliOptions& options, const std::string& verb, const Json& wish) {
  int code = kExitOk;
  const Json state = request(options, "POST", "/v1/import/" + verb, wish, code);
  if (code != kExitOk) return code;
  if (options.json)
    print_json(state);
  else if (verb == "set")
    fmt::print("{}", import_details(state));
  else
    fmt::print("{}\n", verb == "pause" ? "paused; covey import resume goes on" : "resumed");
  return code;
}

}  // namespace

int run_import_minio(const CliOptions& options, const ImportOptions& import) {
  return start_import(options, import, true);
}

int run_import_s3(const CliOptions& options, const ImportOptions& import) {
  return start_import(options, import, false);
}

int run_import_pause(const CliOptions& options, const ImportOptions& import) {
  return adjust_import(options, "pause", {});
}

int run_import_resume(const CliOptions& options, const ImportOptions& import) {
  return adjust_import(options, "resume", {});
}

int run_import_set(const CliOptions& options, const ImportOptions& import) {
  Json wish = Json::object();
  Status put = put_switch(wish, "fast", import.fast, import.gentle, "--fast and --gentle");
  if (put) put = put_old_store(wish, import);
  if (!put) return usage_error(put.error().message);
  if (wish.size() == 1 && part_of(wish, "secrets").empty())
    return usage_error("say what to change; covey import set --help lists it");
  drop_refused_blanks(options, "/v1/import/set", wish);
  return adjust_import(options, "set", wish);
}

}  // namespace covey
