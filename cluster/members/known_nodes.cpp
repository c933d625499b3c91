#include "cluster/members/known_nodes.h"

#include <algorithm>

#include "base/core/log.h"
#include "base/os/interfaces.h"
#include "cluster/members/known_peers.h"
#include "peer/identity/invitation.h"

namespace covey {
namespace {

constexpr Duration kRememberAgain = std::chrono::seconds(15);  // what could not be kept
// A member that is missing may have a new address, so its names are looked up more often.
constexpr Duration kMissingNameKept = std::chrono::seconds(4), kNameKept = std::chrono::minutes(15);
constexpr Duration kLookForMissingEvery = std::chrono::seconds(5);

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

Status KnownNodes::load(const std::vector<Address>& more, const std::string& secret_file) {
  TRY(peers_, load_known_peers(kv_));
  peers_.insert(peers_.end(), more.begin(), more.end());
  if (auto members = load_members(config_.member_file())) members_ = std::move(*members);
  return config_.seeds.empty() ? peer_list_.emplace(secret_file).load() : Status();
}

std::vector<Address> KnownNodes::live() const {
  std::vector<Address> live;
  const Gossip::Members seen = gossip_.members();
  for (const MemberView& member : *seen)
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
  seeds.resize(std::min(seeds.size(), kInvitationSeedsMax / 2 + 1));  // room for other nodes
  const Gossip::Members members = gossip_.members();
  for (const MemberView& member : *members) {
    const PeerPath path = links_.path(member.id);
    if (!path.up || path.route->is_tunnel()) continue;  // the new box could not dial it either
    for (const std::string& host : member.meta.hosts)
      if (!to_sockaddr({host, 0})) add({host, member.meta.gossip.port});
    add({path.route->address.host, member.meta.gossip.port});
  }
  return seeds;
}

void KnownNodes::add_seed(Address address) {
  std::erase(invited_, address);
  if (invited_.size() >= kInvitationSeedsMax) invited_.erase(invited_.begin());
  invited_.push_back(std::move(address));
  tell_addresses();
}

void KnownNodes::tell_addresses() {
  const Duration seed_kept = misses_members_ ? kMissingNameKept : kNameKept;
  std::vector<Address> seeds = invited_;
  for (const std::string& seed : config_.seeds)
    if (const auto address = parse_address(seed)) names_.add(*address, seed_kept, seeds);
  for (const Address& peer : peers_) names_.add(peer, seed_kept, seeds);
  if (std::exchange(seeds_, seeds) != seeds) gossip_.gossip().set_seeds(std::move(seeds));
  const MemberMeta own = own_meta_.meta();
  const Gossip::Members members = gossip_.members();
  for (const MemberView& member : *members) {
    if (member.id == self_ || member.meta.rpc.port == 0) continue;
    const Duration kept = links_.connected(member.id) ? kNameKept : seed_kept;
    std::vector<Address> addresses;
    names_.add(member.meta.rpc, kept, addresses);
    // Two homes often have the same private addresses.
    for (const std::string& host : member.meta.hosts)
      if (member.meta.rpc.port != own.rpc.port || !to_sockaddr({host, 0}) ||
          std::ranges::count(own.hosts, host) == 0)
        names_.add({host, member.meta.rpc.port}, kept, addresses);
    links_.set_addresses(member.id, std::move(addresses));
  }
}

Job KnownNodes::job(Cluster& cluster) {
  Job job;
  job.name = "known-nodes";
  job.pass = [this, &cluster](Scope&) { return remember(cluster); };
  job.pause = [this] { return misses_members_ ? kLookForMissingEvery : kRememberAgain; };
  job.warns = true;
  return job;
}

Task<Status> KnownNodes::remember(Cluster& cluster) {
  co_await runtime_.loop.yield();  // a layout that is adopted shows in the next turn
  auto layout = cluster.layout();
  if (layout) tell_cluster(gossip_.gossip(), layout->current);
  misses_members_ = !layout;
  for (size_t i = 0; layout && i < layout->current.members.size(); ++i) {
    const NodeId& member = layout->current.members[i].id;
    if (links_.connected(member)) continue;
    misses_members_ = true;
    links_.want(member);  // it may be unable to dial this node
  }
  if (own_meta_.look()) cluster.own().set_addresses(own_meta_.meta());
  Status own = co_await own_meta_.save();
  Status peers = co_await remember_peers();
  tell_addresses();
  Status members = co_await remember_members(cluster.layout());
  if (peer_list_) co_await peer_list_->update(runtime_.cpu, cluster.layout(), self_);
  if (!own) co_return own;
  co_return peers ? std::move(members) : std::move(peers);
}

Task<Status> KnownNodes::remember_peers() {
  std::vector<Address> peers = invited_;
  const Gossip::Members members = gossip_.members();
  for (const MemberView& member : *members) {
    if (member.id == self_ || member.state == MemberState::kLeft) continue;
    auto add = [&](const std::string& host) {
      const Address address{host, member.meta.gossip.port};
      if (!unspecified(host) && peers.size() < kKnownPeersMax &&
          std::ranges::count(peers, address) == 0)
        peers.push_back(address);
    };
    add(member.meta.gossip.host);
    if (const auto route = links_.path(member.id).route) add(route->address.host);
    for (const std::string& host : member.meta.hosts)
      if (!to_sockaddr({host, 0})) add(host);
  }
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
    if (const auto route = links_.path(view.id).route; route && !route->is_tunnel())
      rpc = route->address;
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
