// invite and image: invitations for people, and for cards that are flashed.
#include <unistd.h>

#include "base/os/interfaces.h"
#include "base/os/saved_text.h"
#include "cli/cloud_config.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/role_options.h"

namespace covey {
namespace {

constexpr size_t kCardFileBytesMax = 1 << 20;
constexpr const char* kOwnSources = "/etc/apt/sources.list.d/covey.sources";

struct UserDataOptions {
  std::string name, zone, user, ssh_key, sources, expires = "1d";
  RoleOptions role;
};

// Returns whether it has warned. The token is still good for further nodes on this machine.
bool warn_if_loopback(const Cli& cli) {
  const Result<Config> config = cli.config();
  if (!config) return false;
  const Address gossip = *parse_listen(config->listen_gossip),
                rpc = *parse_listen(config->listen_rpc);
  if (!is_loopback(gossip.host) && !is_loopback(rpc.host)) return false;
  fmt::print(stderr,
             "! other machines cannot join because this node is listening on a loopback address.\n "
             " next: set gossip_listen = \"0.0.0.0:{}\" and rpc_listen = \"0.0.0.0:{}\" in {}, "
             "restart the node, and run this command again\n",
             gossip.port, rpc.port, config->file);
  return true;
}

Exit run_invite(const Cli& cli, const std::string& expires, const std::string& to) {
  const auto valid = parse_duration(expires);
  if (!valid)
    return usage_error("invalid value for --expires: expected a duration such as 10m, 1h or 7d");
  TRY(const auto invitation, cli.ask(api::kInvite, {static_cast<uint64_t>(valid->count()), to}));
  const bool is_local = warn_if_loopback(cli);
  if (cli.json) return print_json_line(invitation), kExitOk;
  if (!to.empty()) {
    fmt::print(
        "this node will try to connect to {} for {} (at most one hour). Run the following command "
        "on that machine. Keep the token secret; anyone who has it can join the cluster:\n  covey "
        "join {} --listen --serve\n",
        to, expires, invitation.token);
    return kExitOk;
  }
  fmt::print(
      "run the following command {} within {}. Keep the token secret; anyone who has it can join "
      "the cluster:\n  covey join {} --serve\n",
      is_local ? "for each additional node on this machine" : "on each new machine", expires,
      invitation.token);
  return kExitOk;
}

// Empty without a path.
Result<std::string> card_file(const std::string& path) {
  if (path.empty()) return path;
  Result<std::string> text = read_saved_text(path, kCardFileBytesMax);
  if (!text) return usage_error("cannot read " + path);
  return text;
}

Exit run_image_user_data(const Cli& cli, const UserDataOptions& options) {
  auto valid = parse_duration(options.expires);
  if (!valid)
    return usage_error("invalid value for --expires: expected a duration such as 1h or 7d");
  CardOptions card{.name = options.name, .zone = options.zone, .user = options.user};
  TRY_STATUS(options.role.settings());
  if (!options.role.cache.empty() && !options.role.cache[0].starts_with('/'))
    return usage_error(
        "--cache requires an absolute path on the new machine, such as /var/lib/covey/cache");
  card.role = options.role.arguments();
  TRY(card.ssh_keys, card_file(options.ssh_key));
  // The new box gets the package from the apt source of this one.
  const bool own = options.sources.empty() && ::access(kOwnSources, R_OK) == 0;
  TRY(card.sources, card_file(own ? kOwnSources : options.sources));
  auto checked = cloud_config(card);  // before an invitation is made
  if (!checked) return usage_error(checked.error().message);
  TRY(const auto invitation, cli.ask(api::kInvite, {static_cast<uint64_t>(valid->count())}));
  warn_if_loopback(cli);
  card.token = invitation.token;
  const std::string file = *cloud_config(card);
  cli.json ? print_json_object({{"user_data", file}}) : fmt::print("{}", file);
  fmt::print(stderr,
             "save this output as `user-data` on the first partition of the SD card; the "
             "invitation it contains is valid for {}{}\n",
             options.expires,
             card.sources.empty()
                 ? ". The image must include the covey package (see deploy/image); otherwise, "
                   "specify an apt source with --sources covey.sources"
                 : "");
  return kExitOk;
}

}  // namespace

void add_invite_commands(Command root) {
  auto& expires = root.arguments<std::string>() = "1h";
  auto& to = root.arguments<std::string>();
  root.add("invite", "print an invitation that lets other nodes join the cluster", run_invite,
           expires, to)
      .example("covey invite --expires 10m")
      .json()
      .option("--expires", expires, "how long the invitation is valid (default: 1h)")
      .option("--to", to,
              "connect to the new node at this host name or address; use when the new node cannot "
              "connect to this one");
  auto& card = root.arguments<UserDataOptions>();
  Command user_data =
      root.group("image", "generate files for the SD cards of new machines")
          .add("user-data",
               "print a cloud-init file for an SD card, so that the machine joins the cluster on "
               "first boot",
               run_image_user_data, card)
          .example(
              "covey image user-data --name pi2 --zone attic --ssh-key ~/.ssh/id_ed25519.pub "
              ">user-data")
          .json()
          .option("--name", card.name, "the host name and node name of the new machine")
          .required()
          .option("--zone", card.zone, "the zone of the new node")
          .option("--user", card.user,
                  "the login account to create, with sudo access and no password (default: pi, in "
                  "addition to the image's default user)")
          .option("--ssh-key", card.ssh_key, "a file of authorized SSH public keys")
          .option("--sources", card.sources,
                  "an apt sources file for the package, as written by `deploy/package repo` "
                  "(default: this machine's apt source)")
          .option("--expires", card.expires,
                  "how long the machine's invitation is valid (default: 1d)");
  add_role_options(user_data, card.role);
}

}  // namespace covey
