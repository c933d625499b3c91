// import: minio, s3, set, pause and resume.
#include <cstdlib>

#include "base/os/saved_text.h"
#include "cli/print.h"
#include "cli/secret_input.h"
#include "features/import/cli/import_commands.h"
#include "features/import/cli/import_text.h"

namespace covey {
namespace {

constexpr const char* kImportCaHelp =
    "a PEM file of trusted CA certificates (default: the system CAs)";
constexpr const char* kImportFastHelp =
    "run at full speed instead of pausing between steps to leave capacity for applications";

struct OldStoreOptions : WayOptions {
  std::string session_token_file;
  bool session_token_stdin = false;
};

struct ImportStartOptions : OldStoreOptions {
  api::NewImport request;
  bool no_users = false, no_way_back = false, virtual_hosts = false, dry_run = false, yes = false;
};

// Empty if the environment has none, or has the credentials of another key.
std::string token_in_environment(const std::string& key) {
  const char *token = std::getenv("AWS_SESSION_TOKEN"), *owner = std::getenv("AWS_ACCESS_KEY_ID");
  return token && (!owner || !*owner || key == owner) ? token : "";
}

// As put_way(), with the session token. A key that is given without a token has none.
Status put_old_store(api::RemoteChange& request, const OldStoreOptions& given) {
  if (given.session_token_stdin && !given.session_token_file.empty())
    return fail(ErrorCode::kInvalid,
                "--session-token-file and --session-token-stdin cannot be used together");
  TRY_STATUS(put_way(request, given, Blanks::kKept));
  std::optional<std::string>& token = request.secrets.session_token;
  if (!given.session_token_file.empty()) {
    TRY(token, secret_file("--session-token-file", given.session_token_file));
  } else if (given.session_token_stdin) {
    TRY(token, secret_from_stdin("session token"));
  } else if (!given.key.empty()) {
    token = token_in_environment(given.key);
  }
  return {};
}

// Blanks around the secret are mostly a slip, but they may be a part of a password. So the old
// store decides: the node tries a secret there before it takes `request`.
template <class Call>
void drop_refused_blanks(const Cli& cli, Call call, typename Call::Request& request) {
  std::optional<std::string>& secret = request.remote.secrets.secret_key;
  const std::string given = secret.value_or("");
  if (trim_blanks(given) == given || cli.ask(call, request)) return;
  secret = trim_blanks(given);
  // The first try may have failed for another reason, which the operator has to see.
  const auto trimmed = cli.ask(call, request);
  if (!trimmed && trimmed.error().message.find("SignatureDoesNotMatch") != std::string::npos)
    secret = given;
}

Exit run_import_start(const Cli& cli, const ImportStartOptions& given) {
  api::NewImport request = given.request;
  request.users = request.minio && !given.no_users;
  request.way_back = !given.no_way_back;
  request.remote.virtual_hosts = given.virtual_hosts;
  if (const Status put = put_old_store(request.remote, given); !put)
    return usage_error(put.error().message);
  drop_refused_blanks(cli, api::kSurveyImport, request);
  TRY(api::ImportSurvey survey, cli.ask(api::kSurveyImport, request));
  const bool asks = !given.dry_run && !given.yes;
  if (!cli.json || asks) fmt::print(cli.json ? stderr : stdout, "{}", survey_text(survey));
  std::fflush(stdout);
  if (asks && !confirmed()) return kExitFailed;
  if (!given.dry_run) {
    TRY_STATUS(cli.ask(api::kStartImport, request));
    survey.plan.started = true;
  }
  if (cli.json) return print_json(survey), kExitOk;
  fmt::print("\n{}\n", given.dry_run ? "Nothing was changed."
                                     : "Import started. Next: covey import status --wait");
  return kExitOk;
}

Exit run_import_pause(const Cli& cli) {
  return cli.show(api::kPauseImport, {}, [](const auto&) {
    fmt::print("paused; run `covey import resume` to continue\n");
  });
}

Exit run_import_resume(const Cli& cli) {
  return cli.show(api::kResumeImport, {}, [](const auto&) { fmt::print("resumed\n"); });
}

Exit run_import_set(const Cli& cli, const OldStoreOptions& given, FlagPair fast) {
  api::ImportChange request;
  TRY(request.fast, fast.value("--fast and --gentle"));
  if (const Status put = put_old_store(request.remote, given); !put)
    return usage_error(put.error().message);
  if (api::write_json(request) == api::write_json(api::ImportChange()))
    return usage_error("no settings specified; see `covey import set --help`");
  drop_refused_blanks(cli, api::kSetImport, request);
  return cli.show(api::kSetImport, request,
                  [](const auto& state) { fmt::print("{}", import_details(state)); });
}

Command with_old_secrets(Command command, OldStoreOptions& given) {
  return command.option("--secret-file", given.secret_file, "read the secret from this file")
      .option("--session-token-file", given.session_token_file,
              "read the session token for temporary credentials from this file (default: "
              "$AWS_SESSION_TOKEN)")
      .option("--session-token-stdin", given.session_token_stdin,
              "read the session token from standard input, after the secret");
}

Command add_import_from(Command group, bool minio, const char* help) {
  auto& given = group.arguments<ImportStartOptions>();
  api::NewImport& request = given.request;
  request.minio = minio;
  Command command = group.add(minio ? "minio" : "s3", help, run_import_start, given).json();
  command.option("address", given.address, "the S3 endpoint of the source store: http://HOST:PORT")
      .required()
      .option("--key", given.key,
              minio ? "the MinIO root user; the command prompts for the password"
                    : "the access key for the source store; the command prompts for its secret")
      .required();
  with_old_secrets(command, given)
      .repeatable("--bucket", request.buckets,
                  "import only this bucket (repeatable; default: all)");
  if (minio)
    command.option("--no-users", given.no_users, "do not import users, groups or policies");
  else
    command.option("--virtual-hosts", given.virtual_hosts, "use virtual-hosted-style requests");
  command.option("--owner", request.owner,
                 "the owner of the imported buckets when users are not imported (default: a new "
                 "user with the same key)");
  command.option("--no-way-back", given.no_way_back,
                 "disable rollback and never write to the source store");
  return with_import_pace(command, given)
      .option("--fast", request.fast, kImportFastHelp)
      .option("--region", given.region, "the region of the source store (default: us-east-1)")
      .option("--ca", given.ca, kImportCaHelp)
      .option("--dry-run", given.dry_run, "only show what would and would not be imported")
      .option("--yes", given.yes, "skip confirmation");
}

}  // namespace

void add_import_start(Command group) {
  add_import_from(group, true,
                  "start importing buckets and users from MinIO while applications keep using it")
      .example(
          "covey import minio http://old:9000 --key ROOT --dry-run\n"
          "  covey import minio http://old:9000 --key ROOT --bandwidth 200Mbit");
  add_import_from(group, false, "start importing buckets, but not users, from any S3 store")
      .example(
          "covey import s3 https://s3.example.net --key AK... --region eu-central-1 --bucket "
          "photos");
}

void add_import_changes(Command group) {
  group
      .add("pause", "pause background copying; clients can still read every object",
           run_import_pause)
      .example("covey import pause")
      .json();
  group.add("resume", "resume after a pause", run_import_resume)
      .example("covey import resume")
      .json();
  auto& given = group.arguments<OldStoreOptions>();
  auto& fast = group.arguments<FlagPair>();
  Command set = group.add("set",
                          "change the speed limits or the connection to the source store; omitted "
                          "settings are unchanged",
                          run_import_set, given, fast);
  set.json().example(
      "covey import set --bandwidth 20Mbit --hours 22:00-06:00\n"
      "  covey import set --bandwidth unlimited --hours all --fast");
  with_import_pace(set, given)
      .option("--fast", fast.on, kImportFastHelp)
      .option("--gentle", fast.off, "turn off --fast")
      .option("--key", given.key,
              "a new access key for the source store; the command prompts for its secret");
  with_old_secrets(set, given)
      .option("--address", given.address,
              "a new address for the same source store, if this cluster takes over the original "
              "address")
      .option("--ca", given.ca, kImportCaHelp);
}

}  // namespace covey
