// secret: the cluster's secret.
#include <sys/stat.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/print.h"
#include "cli/secret_input.h"

namespace covey {
namespace {

constexpr int kRotationPollMicros = 200'000;
constexpr const char* kAfterTheft =
    R"(Rotation does not change the credentials that the old secret protected.
If a node or the secret was stolen, replace them when the rotation is done:
  all access keys, including root      covey key list; give each new key the same restrictions
  all sessions                         covey secret end-sessions
  encryption keys                      covey kms list; covey kms rotate NAME --rewrap
  keys for other stores                covey link status; covey import status
  event target passwords               covey event target list
  the single sign-on client secret     covey sso show
  the node's TLS key, and its token or certificate for a key service
See docs/operate/security.md.
)";

std::string rotation_line(const api::Rotation& state) {
  if (!state.rotating)
    return fmt::format("no rotation is in progress; the current secret ID is {}", state.secret_id);
  std::string waits = names_in(state.waits);
  return fmt::format("secret rotation: {}{}",
                     state.phase == "staged"
                         ? "nodes are receiving the new secret and still using the old one"
                         : "nodes are using the new secret and still accepting the old one",
                     waits.empty() ? "" : "; waiting for " + waits);
}

int print_rotation(const Cli& cli, const api::Rotation& state) {
  cli.json ? print_json_line(state) : fmt::print("{}\n", rotation_line(state));
  return state.rotating ? kExitFailed : kExitOk;
}

Exit run_secret_status(const Cli& cli) {
  TRY(const api::Rotation state, cli.ask(api::kGetRotation));
  return print_rotation(cli, state);
}

Exit run_secret_show(const Cli& cli) {
  TRY(const api::Secret shown, cli.ask(api::kShowSecret, {.show = true}));
  cli.json ? print_json(shown) : fmt::print("{}\n", shown.secret);
  return kExitOk;
}

// Whether `path`, or standard input if that is empty, is a file on the secret's file system.
bool shares_disk_with_secret(const std::string& path, const Config& config) {
  struct stat copy{};
  struct stat original{};
  const int found = path.empty() ? ::fstat(STDIN_FILENO, &copy) : ::stat(path.c_str(), &copy);
  // A shell may pass a here-document as a deleted file.
  return found == 0 && S_ISREG(copy.st_mode) && copy.st_nlink > 0 &&
         ::stat(config.secret_file.c_str(), &original) == 0 && copy.st_dev == original.st_dev;
}

void print_secret_confirmed(const api::Empty&) {
  fmt::print("the backup matches the cluster secret; make a new backup after each rotation\n");
}

Exit run_secret_confirm(const Cli& cli, const std::string& path) {
  TRY(const Config config, cli.config());
  if (shares_disk_with_secret(path, config))
    return usage_error(fmt::format(
        "the backup is on the same file system as {}, so a disk failure would destroy both. Move "
        "the backup to another disk, or run this command without a file and paste the secret",
        config.secret_file));
  const Result<std::string> copy =
      path.empty() ? secret_from_stdin("cluster secret") : secret_file("the backup", path);
  if (!copy) return usage_error(copy.error().message);
  return cli.show(api::kConfirmSecret, {*copy}, print_secret_confirmed);
}

Exit run_secret_rotate(const Cli& cli, const api::RotateRequest& request, bool no_wait) {
  TRY(api::Rotation state, cli.ask(api::kRotateSecret, request));
  std::string others = names_in(state.not_members), said;
  if (!others.empty())
    fmt::print(stderr,
               "the following nodes are not members, so they will not receive the new secret and "
               "must be invited again: {}\n",
               others);
  if (!state.gateways_off.empty())
    fmt::print(
        stderr,
        "offline gateways will receive the new secret when they return: {}\nif you no longer "
        "control a gateway, run `covey node remove NAME` and rotate the secret again\n",
        names_in(state.gateways_off));
  fmt::print(stderr, "{}", kAfterTheft);
  // Until the rotation is done, or waits for a node that is down.
  while (!no_wait && state.rotating && !state.away) {
    if (std::string line = rotation_line(state); !cli.json && line != said)
      fmt::print("{}\n", said = line);
    std::fflush(stdout);
    ::usleep(kRotationPollMicros);
    TRY(state, cli.ask(api::kGetRotation));
  }
  if (state.rotating || cli.json) {
    const int code = print_rotation(cli, state);
    if (state.away)
      fmt::print(stderr,
                 "the rotation will continue when all members are online; to finish without the "
                 "offline members, run: covey secret rotate --force\n");
    return no_wait ? kExitOk : code;
  }
  fmt::print("done: the old secret is no longer accepted; the current secret ID is {}\n",
             state.secret_id);
  return kExitOk;
}

void print_sessions_ended(const api::Empty&) { fmt::print("ended all sessions\n"); }

}  // namespace

void add_secret_commands(Command root) {
  Command secret = root.group("secret", "manage the cluster secret, which all nodes share");
  auto& rotate = root.arguments<api::RotateRequest>();
  bool& no_wait = root.arguments<bool>();
  secret
      .add("rotate", "replace the secret on all nodes without downtime", run_secret_rotate, rotate,
           no_wait)
      .json()
      .option("--force", rotate.force,
              "do not wait for offline members; each will need a new invitation (covey invite)")
      .option("--no-wait", no_wait, "do not wait for the rotation to complete");
  secret
      .add("status",
           "show whether a rotation is in progress and which nodes it is waiting for; exits with "
           "status 0 if none is in progress",
           run_secret_status)
      .json();
  secret
      .add("end-sessions",
           "end the sessions of all users and roles, including any forged with a stolen secret",
           showing(api::kEndAllSessions, print_sessions_ended))
      .revokes()
      .json();
  secret
      .add("show", "print the secret for backup; anyone who has it can join the cluster",
           run_secret_show)
      .example("covey secret show > /media/safe/covey.secret")
      .json();
  auto& copy = root.arguments<std::string>();
  secret
      .add("confirm",
           "verify a backup of the secret; on a single node, this clears the backup reminder",
           run_secret_confirm, copy)
      .example("covey secret confirm /media/safe/covey.secret")
      .json()
      .option("file", copy, "the backup (default: standard input)");
}

}  // namespace covey
