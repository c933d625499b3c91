// covey join: from an invitation to a node of the cluster, on a new box and on one that was set up
// before.
#include <sodium.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/core/text.h"
#include "base/os/interfaces.h"
#include "box/join_box.h"
#include "box/service.h"
#include "cli/ask_cluster.h"
#include "cli/print.h"
#include "cli/setup.h"

namespace covey {
namespace {

constexpr int kJoinPollMicros = 200'000;
constexpr int kRestartPolls = 150;  // 30 s

// The node that accepted this box comes first. Names that mean this box itself are left out.
std::vector<std::string> seeds_of(const Invitation& invitation, const LetIn& let_in) {
  std::vector<std::string> seeds;
  if (let_in.by) seeds.push_back(let_in.by->str());
  const std::string self = host_name() + ":";
  for (const auto* more : {&let_in.welcome.seeds, &invitation.seeds})
    for (const std::string& seed : *more)
      if (!seed.starts_with(self) && std::find(seeds.begin(), seeds.end(), seed) == seeds.end())
        seeds.push_back(seed);
  return seeds;
}

// Prints the name that this box gets, and why it is not the requested one. Errors: kAlreadyExists
// (the name was given with --name and is taken).
Status tell_name(const GivenName& given, const NameRequest& request) {
  const std::string silent = human_span(int64_t{given.silent_s} * 1000);
  if (given.why == GivenName::Why::kHeir) {
    fmt::print("this node replaces {}, which has been unreachable for {}\n", given.name, silent);
  } else if (given.why == GivenName::Why::kTaken && request.exact) {
    std::string who = given.silent_s == 0 ? "the cluster already has a node named " + request.name
                                          : fmt::format(
                                                "the cluster already has a node named {}, which "
                                                "has been unreachable for {} but may return",
                                                request.name, silent);
    return fail(ErrorCode::kAlreadyExists,
                fmt::format("{}; choose another name, such as --name {}", who, given.name));
  } else if (given.why == GivenName::Why::kTaken) {
    fmt::print("this node will be named {} because the name {} is already in use\n", given.name,
               request.name);
  }
  return {};
}

Result<LetIn> get_in(const Invitation& invitation, const NameRequest& request,
                     const SetupOptions& options, const Config& config) {
  if (options.listen)
    fmt::print(stderr, "waiting up to {} s for a connection from the cluster\n",
               kVisitWithinMs / 1000);
  TRY(LetIn let_in,
      ask_cluster(invitation, request,
                  options.listen ? parse_listen(config.listen_gossip) : std::nullopt));
  TRY_STATUS(check_ports(let_in, !options.advertise.empty() || !config.advertise.empty()));
  return let_in;
}

// A service that runs may still reach nobody, so this waits for its first connection.
Exit serve_and_connect(const Places& places, ServeNode serve) {
  TRY(const int started, serve_from(places, serve));
  if (started != kExitOk || !is_service(places.config)) return started;
  TRY(const Config config, load_config(places.config));
  std::string failure;
  for (int i = 0; i < kRestartPolls; ++i) {
    const api::Network network = ask_node(config, api::kGetNetwork).value_or(api::Network());
    for (const api::NodePair& pair : network.pairs) {
      if (pair.a.node != config.name && pair.b.node != config.name) continue;
      if (pair.path == "direct" || pair.path == "relayed") return kExitOk;
      for (const api::PairEnd* end : {&pair.a, &pair.b})
        if (!end->failure.empty()) failure = " (" + end->failure + ")";
    }
    ::usleep(kJoinPollMicros);
  }
  return fail(ErrorCode::kTimeout, "the node is running but has not connected to the cluster yet" +
                                       failure + "; see `covey status`");
}

// The cluster keeps a name for the box that has asked for it. With this id a second try, perhaps
// after a port was opened, is known as the same box. Cards that were cloned share all but their
// boot.
NodeId provisional_id(const Places& places) {
  NodeId id;
  std::string boot;
  std::error_code error;
  if (!std::getline(std::ifstream("/proc/sys/kernel/random/boot_id"), boot)) return id;
  const std::string box =
      boot + joined(all_hosts()) + std::filesystem::absolute(places.config, error).string();
  crypto_generichash(id.bytes.data(), id.bytes.size(), reinterpret_cast<const uint8_t*>(box.data()),
                     box.size(), nullptr, 0);
  return id;
}

Exit join_new_box(const Places& places, SetupOptions options, const Invitation& invitation,
                  ServeNode serve) {
  NameRequest request;
  auto defaults = parse_config("", places.config);
  request.name = options.name.empty() ? defaults->name : options.name;
  request.exact = !options.name.empty(), request.node = provisional_id(places);
  auto valid = with_settings("", "--name", {{"name", toml_text(request.name)}});
  if (!valid) return usage_error(valid.error().message);
  std::error_code error;
  if (std::filesystem::exists(places.secret, error))
    return fail(ErrorCode::kAlreadyExists,
                places.secret +
                    " exists from an earlier setup; move it elsewhere and run this command again. "
                    "Do not delete it: data from that setup cannot be decrypted without it");
  TRY(const LetIn let_in, get_in(invitation, request, options, *defaults));
  TRY_STATUS(tell_name(let_in.welcome.name, request));
  options.name = let_in.welcome.name.name;
  options.seeds = seeds_of(invitation, let_in);
  options.settings = read_inherited_settings(let_in.welcome.settings);
  TRY_STATUS(write_setup(places, options, &let_in.welcome.secret));
  if (options.serve) return serve_and_connect(places, serve);
  fmt::print("next:\n  {}\n", first_start_command(places.config));
  return kExitOk;
}

// A box that has settings; a running node answers for it.
struct OldBox {
  Config config;
  Box box;
  bool runs = false;
};

Result<OldBox> look_at(const Places& places) {
  OldBox old;
  TRY(old.config, load_config(places.config));
  auto reply = ask_node(old.config, api::kGetBox);
  old.runs = reply || refusal_status(reply.error()) != 0;
  if (!old.runs) {
    TRY(old.box, look_at_stopped_box(old.config));
    return old;
  }
  if (!reply) return fail(ErrorCode::kUnavailable, reply.error().message);
  old.box = box_from(*reply);
  return old;
}

bool has_secret(const Config& config, const ClusterSecret& secret) {
  auto secrets = load_secrets(config.secrets());
  if (secrets) return secrets->use.bytes == secret.bytes;
  // The secret may be sealed with a key that only the node has.
  auto reply = ask_node(config, api::kGetRotation);
  return reply && reply->secret_id == hex_encode(secret_id(secret));
}

// The node restarts by itself. Waits until it is in the cluster.
Exit join_running_node(const OldBox& old, const Joining& joining) {
  auto begun = ask_node(old.config, api::kJoin, to_api(joining));
  if (!begun) return fail(begun.code(), begun.error().message);  // always kExitFailed
  for (int i = 0; i < kRestartPolls; ++i) {
    ::usleep(kJoinPollMicros);
    // The secret changes while the node is down, so a node that has it has restarted.
    if (!has_secret(old.config, joining.secret)) continue;
    auto reply = ask_node(old.config, api::kGetBox);
    if (!reply || box_from(*reply).cluster != joining.cluster) continue;
    if (old.box.alone && box_from(*reply).node == old.box.node)
      continue;  // a clone had both before
    fmt::print("the node has restarted and joined the cluster; see `covey status`\n");
    return kExitOk;
  }
  return fail(ErrorCode::kTimeout,
              "the node has restarted but has not joined the cluster yet; see `covey status` for "
              "the reason");
}

Exit join_old_box(const Places& places, const SetupOptions& options, const Invitation& invitation,
                  ServeNode serve) {
  if (!options.data_dirs.empty())
    return usage_error(
        "this node is already set up; to change its data directories, edit `data_dirs` in " +
        places.config);
  TRY(const OldBox old, look_at(places));
  NameRequest request;
  request.name = options.name.empty() ? old.config.name : options.name;
  request.exact = !options.name.empty(), request.node = old.box.node;
  // Such a node joins under a new id. The id of a clone would claim the name of its original.
  if ((old.box.alone && old.box.seeds != invitation.seeds) || old.box.node.is_zero())
    request.node = provisional_id(places);
  TRY(const LetIn let_in, get_in(invitation, request, options, old.config));
  const Welcome& welcome = let_in.welcome;
  const bool invited_itself =
      old.runs && old.box.cluster == welcome.cluster && old.box.seeds == welcome.seeds;
  TRY(const JoinWay way, invited_itself ? JoinWay::kBack : way_to_join(old.box, welcome.cluster));
  TRY(const RoleSettings role, options.role.settings());
  if (way == JoinWay::kBack && has_secret(old.config, welcome.secret)) {
    if (!role.role.empty() && (role.role != role_name(old.config.role) ||
                               (!role.cache_dir.empty() && role.cache_dir != old.config.cache_dir)))
      return fail(ErrorCode::kConflict,
                  "this node is already in the cluster; to change its role or cache, edit " +
                      places.config + " and restart the node (see docs/operate/roles.md)");
    fmt::print("nothing to do: this node is already in the cluster{}\n",
               old.runs ? "" : "; start it with `" + first_start_command(places.config) + "`");
    return !old.runs && options.serve ? serve_from(places, serve) : kExitOk;
  }
  if (way == JoinWay::kDiscard)
    fmt::print(stderr, "{}, which will be discarded along with its access keys\n",
               old.box.cluster == welcome.cluster
                   ? "this node has a cloned data directory with no buckets"
                   : "this node belongs to a separate, empty cluster");
  if (way == JoinWay::kDiscard && !options.yes && !confirmed()) return kExitFailed;
  TRY_STATUS(tell_name(welcome.name, request));
  Joining joining{welcome.secret,
                  welcome.cluster,
                  welcome.name.name,
                  options.zone,
                  options.advertise,
                  seeds_of(invitation, let_in),
                  true,
                  role,
                  way == JoinWay::kBack ? "" : welcome.settings};
  if (old.runs) return join_running_node(old, joining);
  TRY_STATUS(join_stopped_box(old.config, joining));
  fmt::print("{}\n", way == JoinWay::kBack
                         ? "installed the new cluster secret; this node keeps its data and ID"
                         : "installed the cluster secret");
  if (options.serve) return serve_and_connect(places, serve);
  fmt::print("next:\n  {}\n", first_start_command(places.config));
  return kExitOk;
}

}  // namespace

Exit run_join(const Cli& cli, const SetupOptions& options, ServeNode serve) {
  auto invitation = read_invitation(options.token);
  if (!invitation) return usage_error(invitation.error().message);
  if (!options.advertise.empty()) {  // before the invitation is used
    const auto valid =
        parse_config("advertise = " + toml_text_or_list(options.advertise), "--advertise");
    if (!valid) return usage_error(valid.error().message);
  }
  TRY_STATUS(options.role.settings());
  std::error_code error;
  const Places places = places_for(cli, options);
  if (const auto config = load_config(places.config); config && config->is_disk_of_set)
    return usage_error(
        "a store with several disks cannot join another cluster, but other machines can join it; "
        "see docs/operate/several-disks.md");
  return std::filesystem::exists(places.config, error)
             ? join_old_box(places, options, *invitation, serve)
             : join_new_box(places, options, *invitation, serve);
}

}  // namespace covey
