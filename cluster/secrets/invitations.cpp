#include "cluster/secrets/invitations.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

constexpr size_t kWelcomingMax = 16;  // guests at a time
constexpr size_t kVisitedMax = 16;    // addresses at a time
constexpr Duration kVisitEvery = std::chrono::seconds(3), kVisitsLastMax = std::chrono::hours(1);
constexpr Duration kNameWithin = std::chrono::seconds(1);

}  // namespace

Result<std::string> Invitations::invite(std::chrono::seconds valid) const {
  if (deps_.secrets.phase == SecretRing::Phase::kStaged)
    return fail(ErrorCode::kUnavailable,
                "the cluster secret is being rotated; create the invitation when the rotation has "
                "finished (see `covey status`)");
  if (!deps_.cluster.layout())
    return fail(ErrorCode::kUnavailable,
                "this node has not joined a cluster yet; create the invitation on a member (see "
                "`covey status`)");
  const std::vector<std::string> seeds = deps_.known.seeds_for_others();
  if (seeds.size() < 2) {  // the name alone, which may mean nothing there
    TRY_STATUS(deps_.own_meta.places());
  }
  WallTime expires = deps_.runtime.clock.wall_now();
  expires.ms += ms_of(valid);
  return make_invitation(deps_.secrets.use, expires, seeds);
}

Task<Status> Invitations::visit(std::string box, std::chrono::seconds valid) {
  CO_TRY(const Address address, parse_address(box, parse_listen(Config().listen_gossip)->port));
  CO_TRY(std::vector<Address> found, co_await look_up(deps_.runtime.clock, deps_.scope, address));
  std::erase_if(found, [this](const Address& one) { return visited_.contains(one); });
  if (visited_.size() + found.size() > kVisitedMax)
    co_return fail(ErrorCode::kOverloaded,
                   "too many outgoing invitations are pending on this node; wait for the invited "
                   "machines to join");
  visited_.insert(found.begin(), found.end());
  deps_.scope.spawn(keep_visiting(
      std::move(found), deps_.runtime.clock.after(std::min<Duration>(valid, kVisitsLastMax))));
  co_return Status();
}

Task<void> Invitations::keep_visiting(std::vector<Address> box, TimePoint until) {
  const auto is_visited = [this](const Address& one) { return visited_.contains(one); };
  for (bool go_on = true;
       go_on && deps_.runtime.clock.now() < until && std::ranges::all_of(box, is_visited);) {
    for (const Address& one : box) deps_.port.visit(one);
    go_on = co_await deps_.scope.sleep(deps_.runtime.clock, kVisitEvery);
  }
  for (const Address& one : box) visited_.erase(one);
}

void Invitations::answer(const Address& from, const std::string& datagram) {
  AskVerdict verdict = judge_ask(deps_.secrets, datagram, deps_.runtime.clock.wall_now());
  if (!verdict.refusal.empty()) {
    if (!read_secret_question(deps_.secrets, datagram))
      log_info("rejected an invitation token from {}", from.str());
    deps_.gossip.gossip().send_unsealed(from, std::move(verdict.refusal));
  }
  if (verdict.guest && welcoming_ < kWelcomingMax)
    deps_.scope.spawn(welcome(from, std::move(*verdict.guest)));
}

// Without an answer the box asks again.
Task<void> Invitations::welcome(Address from, Guest guest) {
  ++welcoming_;
  guest.wish.host = from.host;
  auto name = co_await find_name(guest.wish);
  --welcoming_;
  auto layout = deps_.cluster.layout();
  if (!name || !layout || deps_.scope.stop_requested()) co_return;
  log_info("accepted an invitation token from {} for node {}", from.str(), name->name);
  const MemberMeta own = deps_.own_meta.meta();
  const uint16_t rpc_port =
      own.rpc.host == own.gossip.host ? own.rpc.port : 0;  // 0: on another network
  Welcome welcome{deps_.secrets.use, layout->cluster,
                  std::move(*name),  deps_.known.seeds_for_others(),
                  rpc_port,          from.host};
  for (const auto& [setting, value] : deps_.settings) {
    const std::string line = fmt::format("{}={}\n", setting, value);
    if (guest.reads_settings && welcome.settings.size() + line.size() <= kWelcomeSettingsBytesMax)
      welcome.settings += line;
    else
      log_warn("{} cannot inherit `{}`; copy that setting to its covey.toml", welcome.name.name,
               setting);
  }
  deps_.gossip.gossip().send_unsealed(from, welcome_guest(guest, welcome));
  if (visited_.erase(from) > 0) deps_.known.add_seed(from);
}

// The first live member knows all names that were given. One that does not answer may be dead: the
// next one stands in for it.
Task<Result<GivenName>> Invitations::find_name(NameRequest wish) {
  const std::vector<NodeId> members = deps_.cluster.roster().live_members();
  for (const NodeId& member : members) {
    if (member == deps_.cluster.self()) co_return give_name(wish);
    PeerMessage request;
    request.head = std::string(kNameAsked) + encode(wish);
    auto answer = co_await deps_.peers.call(member, PeerService::kAdmin, std::move(request),
                                            deps_.runtime.clock.after(kNameWithin));
    if (answer) co_return decode_given_name(answer->head);
  }
  co_return fail(ErrorCode::kUnavailable, "no member is available to assign a node name");
}

GivenName Invitations::give_name(const NameRequest& wish) {
  std::vector<NameHolder> holders;
  const TimePoint now = deps_.runtime.clock.now();
  for (const MemberStatus& one : deps_.cluster.roster().members()) {
    NameHolder holder{one.member.id, one.member.name, {}, std::nullopt};
    if (one.gossip) {
      const std::vector<std::string>& own = one.gossip->meta.hosts;
      holder.host = one.gossip->meta.gossip.host;
      holder.behind_router = !own.empty() && std::ranges::count(own, holder.host) == 0;
    }
    if (!deps_.cluster.alive(one.member.id))
      holder.silent = one.gossip ? now - one.gossip->last_seen : now - deps_.started;
    holders.push_back(std::move(holder));
  }
  for (const MemberView& one : deps_.cluster.roster().new_nodes())
    holders.push_back({one.id, one.meta.name, one.meta.gossip.host, std::nullopt});
  // A gateway keeps its name while it is off, until it is removed.
  if (const auto layout = deps_.cluster.layout())
    for (const GatewayNode& one : layout->gateways)
      holders.push_back({one.id, one.name, {}, std::nullopt});
  return names_.give(wish, holders, now);
}

}  // namespace covey
