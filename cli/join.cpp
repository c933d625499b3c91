// covey join: from an invitation to a node of the cluster, on a new box and on one that was set up
// before.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/core/human.h"
#include "base/os/interfaces.h"
#include "box/join_box.h"
#include "box/service.h"
#include "cli/ask_cluster.h"
#include "cli/setup.h"

namespace covey {
namespace {

constexpr int kJoinPollMicros = 200'000;
constexpr int kRestartPolls = 150;  // 30 s

// The node that accepted this box comes first. Names that mean this box itself are left out.
std::vector<std::string> seeds_of(const Invitation& invitation, const LetIn& let_in) {
  std::vector<std::string> seeds = {let_in.by.str()};
  const std::string self = host_name() + ":";
  for (const auto* more : {&let_in.welcome.seeds, &invitation.seeds})
    for (const std::string& seed : *more)
      if (!seed.starts_with(self) && std::find(seeds.begin(), seeds.end(), seed) == seeds.end())
        seeds.push_back(seed);
  return seeds;
}

// Prints the name that this box gets, and why it is not the requested one. False: the requested
// name
// was given with --name and is taken.
bool tell_name(const GivenName& given, const NameRequest& wish) {
  const std::string silent = human_span(int64_t{given.silent_s} * 1000);
  if (given.why == GivenName::Why::kHeir) {
    fmt::print("this box takes the place of {}, which has been silent for {}\n", given.name,
               silent);
  } else if (given.why == GivenName::Why::kTaken && wish.exact) {
    std::string who = given.silent_s == 0 ? "another box of the cluster is called " + wish.name
                                          : fmt::format(
                                                "{} is a box of the cluster that has been "
                                                "silent for {} and may come back",
                                                wish.name, silent);
    failed(fmt::format("{}; a free name: --name {}", who, given.name));
    return false;
  } else if (given.why == GivenName::Why::kTaken) {
    fmt::print("this box is called {} in the cluster, because another box is called {}\n",
               given.name, wish.name);
  }
  return true;
}

int join_new_box(const CliOptions& options, const Invitation& invitation, ServeNode serve) {
  const Places places = places_for(options);
  NameRequest wish;
  auto defaults = parse_config("", places.config);
  wish.name = options.name.empty() ? defaults->name : options.name;
  wish.exact = !options.name.empty();
  auto valid = with_settings("", "--name", {{"name", toml_text(wish.name)}});
  if (!valid) return failed(valid.error().message, kExitUsage);
  std::error_code error;
  if (std::filesystem::exists(places.secret, error))
    return failed(places.secret +
                  " exists from an earlier setup: move it away, or delete it if no other box has "
                  "that secret; then run this command again");
  auto let_in = ask_cluster(invitation, wish);
  if (!let_in) return failed(let_in.error().message);
  if (!tell_name(let_in->welcome.name, wish)) return kExitFailed;
  CliOptions chosen = options;
  chosen.name = let_in->welcome.name.name;
  int code = write_setup(chosen, &let_in->welcome.secret, seeds_of(invitation, *let_in));
  if (code != kExitOk) return code;
  if (options.serve) return serve_from(places, serve);
  fmt::print("next:\n  {}\n", first_start_command(places.config));
  return code;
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
  auto reply = ask_admin(old.config, "GET", "/v1/box");
  old.runs = reply.has_value();
  if (!old.runs) {
    TRY(old.box, look_at_stopped_box(old.config));
    return old;
  }
  if (reply->status != 200) return fail(ErrorCode::kUnavailable, text_of(reply->json, "message"));
  old.box = box_from(reply->json);
  return old;
}

bool has_secret(const Config& config, const ClusterSecret& secret) {
  auto secrets = load_secrets(config.secrets());
  if (secrets) return secrets->use.bytes == secret.bytes;
  // The secret may be sealed with a key that only the node has.
  auto reply = ask_admin(config, "GET", "/v1/secret");
  return reply && text_of(reply->json, "secret_id") == hex_encode(secret_id(secret));
}

// The node restarts by itself. Waits until it is in the cluster.
int join_running_node(const OldBox& old, const Joining& joining) {
  auto begun = ask_admin(old.config, "POST", "/v1/join", to_json(joining));
  if (!begun) return failed(begun.error().message);
  if (begun->status != 200) return failed(text_of(begun->json, "message"));
  for (int i = 0; i < kRestartPolls; ++i) {
    ::usleep(kJoinPollMicros);
    // The secret changes while the node is down, so a node that has it has restarted.
    if (!has_secret(old.config, joining.secret)) continue;
    auto reply = ask_admin(old.config, "GET", "/v1/box");
    if (!reply || reply->status != 200) continue;
    if (box_from(reply->json).cluster != joining.cluster) continue;
    fmt::print("the node on this box has restarted and is in the cluster; see covey status\n");
    return kExitOk;
  }
  return failed(
      "the node on this box has restarted, but is not in the cluster yet; covey status says why");
}

int join_old_box(const CliOptions& options, const Invitation& invitation, ServeNode serve) {
  const Places places = places_for(options);
  if (!options.data_dirs.empty())
    return failed("this box was set up before: its folders are `data_dirs` in " + places.config,
                  kExitUsage);
  auto old = look_at(places);
  if (!old) return failed(old.error().message);
  NameRequest wish;
  wish.name = options.name.empty() ? old->config.name : options.name;
  wish.exact = !options.name.empty(), wish.node = old->box.node;
  auto let_in = ask_cluster(invitation, wish);
  if (!let_in) return failed(let_in.error().message);
  const Welcome& welcome = let_in->welcome;
  auto way = way_to_join(old->box, welcome.cluster);
  if (!way) return failed(way.error().message);
  if (*way == JoinWay::kBack && has_secret(old->config, welcome.secret)) {
    fmt::print("nothing to do: this box is in that cluster already{}\n",
               old->runs ? "" : "; " + first_start_command(places.config) + " starts it");
    return !old->runs && options.serve ? serve_from(places, serve) : kExitOk;
  }
  if (*way == JoinWay::kDiscard)
    fmt::print(
        stderr,
        "this box has an empty cluster of its own, which will be discarded with its access keys\n");
  if (*way == JoinWay::kDiscard && !options.yes && !confirmed()) return kExitFailed;
  if (!tell_name(welcome.name, wish)) return kExitFailed;
  Joining joining{welcome.secret,
                  welcome.cluster,
                  welcome.name.name,
                  options.zone,
                  options.advertise,
                  seeds_of(invitation, *let_in),
                  true};
  if (old->runs) return join_running_node(*old, joining);
  Status joined = join_stopped_box(old->config, joining);
  if (!joined) return failed(joined.error().message);
  fmt::print("{}\n", *way == JoinWay::kBack
                         ? "this box has the cluster's new secret, and keeps its data and its id"
                         : "this box has the cluster's secret");
  if (options.serve) return serve_from(places, serve);
  fmt::print("next:\n  {}\n", first_start_command(places.config));
  return kExitOk;
}

}  // namespace

int run_join(const CliOptions& options, ServeNode serve) {
  auto invitation = read_invitation(options.token);
  if (!invitation) return failed(invitation.error().message, kExitUsage);
  std::error_code error;
  return std::filesystem::exists(places_for(options).config, error)
             ? join_old_box(options, *invitation, serve)
             : join_new_box(options, *invitation, serve);
}

}  // namespace covey
