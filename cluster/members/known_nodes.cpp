#include "cluster/members/known_nodes.h"

#include <algorithm>

#include "base/core/log.h"
#include "base/os/interfaces.h"
#include "cluster/members/known_peers.h"
#include "peer/identity/invitation.h"

namespace covey {
namespace {

constexpr Duration kResolveAgain = std::chrono::seconds(15);
constexpr Duration kRememberAgain = std::chrono::seconds(15);  // what could not be kept

struct Seeds {
  std::vector<Address> addresses;
  std::string unresolved;  // why, for each that has none
};

// Blocks as long as the resolver does.
Seeds resolve_seeds(const std::vector<std::string>& names) {
  Seeds seeds;
  for (const std::string& name : names) {
    auto address = resolve_address(name);
    if (address)
      seeds.addresses.push_back(*address);
    else
      seeds.unresolved += (seeds.unresolved.empty() ? "" : "; ") + address.error().message;
  }
  return seeds;
}

// This box's name, where the network knows it, outlives its address.
std::string known_host_name() {
  std::string name = host_name();
  return name.starts_with("localhost") ? std::string() : name;
}

// So that it calls for the others when it hears too few of them.
void tell_cluster(Gossip& gossip, const Layout& layout) {
  std::vector<NodeId> members;
  for (const Member& member : layout.members) members.push_back(member.id);
  gossip.set_cluster(std::move(members));
}

}  // namespace

Status KnownNodes::load(const std::vector<Address>& more) {
  TRY(peers_, load_known_peers(kv_));
  peers_.insert(peers_.end(), more.begin(), more.end());
  if (auto members = load_members(config_.member_file())) members_ = std::move(*members);
  return {};
}

std::vector<Address> KnownNodes::live() const {
  std::vector<Address> live;
  for (const MemberView& member : *gossip_.members())
    if (member.id != self_ && member.state <= MemberState::kSuspect && live.size() < kKnownPeersMax)
      live.push_back(member.meta.gossip);
  return live;
}

std::optional<Address> KnownNodes::last_known(const NodeId& member) const {
  for (const KnownMember& known : members_)
    if (known.id == member) return known.gossip;
  return std::nullopt;
}

std::vector<std::string> KnownNodes::seeds_for_others() const {
  std::vector<std::string> seeds;
  auto add = [&seeds](const Address& address) {
    std::string seed = address.str();
    bool known = std::find(seeds.begin(), seeds.end(), seed) != seeds.end();
    if (!address.host.empty() && !known && seeds.size() < kInvitationSeedsMax)
      seeds.push_back(std::move(seed));
  };
  if (auto own = own_meta_.places())
    for (const Address& address : *own) add(address);
  const Address listen = *parse_listen(config_.listen_gossip);
  if (unspecified(listen.host)) add({known_host_name(), listen.port});
  for (const MemberView& member : *gossip_.members())
    if (member.id != self_ && member.state <= MemberState::kSuspect &&
        !unspecified(member.meta.gossip.host))
      add(member.meta.gossip);
  return seeds;
}

void KnownNodes::find_seeds(Scope& scope) { scope.spawn(resolve(scope, ++change_)); }

// A box may start before its resolver does: what does not resolve is tried again.
Task<void> KnownNodes::resolve(Scope& scope, uint64_t change) {
  bool told = false;
  while (change == change_ && !scope.stop_requested()) {
    auto look = [names = config_.seeds] { return resolve_seeds(names); };
    Seeds seeds = co_await runtime_.cpu.run(std::move(look));
    if (change != change_ || scope.stop_requested()) co_return;
    seeds.addresses.insert(seeds.addresses.end(), peers_.begin(), peers_.end());
    seeds_ = seeds.addresses;
    gossip_.gossip().set_seeds(std::move(seeds.addresses));
    if (seeds.unresolved.empty()) co_return;
    if (!told) log_warn("{}; trying again every 15 s", seeds.unresolved);
    told = true;
    bool go_on = co_await scope.sleep(runtime_.clock, kResolveAgain);
    if (!go_on) co_return;
  }
}

Job KnownNodes::job(Cluster& cluster) {
  Job job;
  job.name = "known-nodes";
  job.pass = [this, &cluster](Scope&) { return remember(cluster); };
  job.pause = every(kRememberAgain);
  job.warns = true;
  return job;
}

Task<Status> KnownNodes::remember(Cluster& cluster) {
  co_await runtime_.loop.yield();  // a layout that is adopted shows in the next turn
  auto layout = cluster.layout();
  if (layout) tell_cluster(gossip_.gossip(), layout->current);
  if (own_meta_.look()) cluster.own().set_addresses(own_meta_.meta());
  Status own = co_await own_meta_.save();
  Status peers = co_await remember_peers();
  Status members = co_await remember_members(cluster.layout());
  if (!own) co_return own;
  co_return peers ? std::move(members) : std::move(peers);
}

Task<Status> KnownNodes::remember_peers() {
  std::vector<Address> peers;
  for (const MemberView& member : *gossip_.members())
    if (member.id != self_ && member.state != MemberState::kLeft)
      peers.push_back(member.meta.gossip);
  bool as_known = std::all_of(peers.begin(), peers.end(), [this](const Address& peer) {
    return std::find(peers_.begin(), peers_.end(), peer) != peers_.end();
  });
  if (as_known) co_return Status();
  for (const Address& old : peers_)  // not seen since this node started
    if (peers.size() < kKnownPeersMax && std::find(peers.begin(), peers.end(), old) == peers.end())
      peers.push_back(old);
  CO_TRY_STATUS(co_await save_known_peers(kv_, peers));
  peers_ = std::move(peers);
  co_return Status();
}

// For a start at which the metadata turns out to be damaged (damaged_start.h).
Task<Status> KnownNodes::remember_members(std::shared_ptr<const LayoutState> layout) {
  std::vector<KnownMember> members;
  auto views = gossip_.members();
  for (const MemberView& view : *views) {
    if (!layout || !layout->current.find(view.id)) continue;
    Address rpc = view.meta.rpc, gossip = view.meta.gossip;
    if (unspecified(rpc.host)) rpc.host = gossip.host;
    members.push_back({view.id, rpc, gossip});
  }
  // One that is away is not seen after a start, but is a member all the same.
  bool all = layout && members.size() == layout->current.members.size();
  if (!all || members == members_) co_return Status();
  std::string path = config_.member_file();
  auto save = [path, members] { return save_members(path, members); };
  CO_TRY_STATUS(co_await runtime_.cpu.run(std::move(save)));
  members_ = std::move(members);
  co_return Status();
}

}  // namespace covey
