#include "gossip/swim/swim_members.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "gossip/swim/message.h"
#include "gossip/swim/suspicion.h"

namespace covey {
namespace {

// Where it comes from is where it is to be found, unless it says otherwise.
void fill_hosts(MemberMeta& meta, const std::string& host) {
  for (Address* address : {&meta.gossip, &meta.rpc, &meta.s3})
    if (unspecified(address->host)) address->host = host;
}

bool is_ipv4(const std::string& host) { return host.find_first_not_of("0123456789.") == host.npos; }

// A box with both families is known by its IPv4 address, whichever datagram came first: that one
// changes less often, and earlier releases gossip over IPv4 only.
const std::string& usual_host(const MemberMeta& meta, const Address& from) {
  const auto ipv4 = std::ranges::find_if(meta.hosts, is_ipv4);
  return is_ipv6(from.host) && ipv4 != meta.hosts.end() ? *ipv4 : from.host;
}

// One that has its name speaks from its own address.
bool is_heir(const SwimMembers::Member& heir, const SwimMembers::Member& of) {
  const MemberMeta& a = heir.latest.meta;
  const MemberMeta& b = of.latest.meta;
  return heir.latest.id != of.latest.id && a.name == b.name && a.gossip == b.gossip;
}

}  // namespace

SwimMembers::SwimMembers(const SwimConfig& config, LocalHealth& health, Rng& rng, MemberUpdate self)
    : config_(config), health_(health), rng_(rng), self_(self.id) {
  members_[self_].latest = std::move(self);
  spread(me());
}

SwimMembers::Member* SwimMembers::find(const NodeId& id) {
  auto at = members_.find(id);
  return at == members_.end() ? nullptr : &at->second;
}

bool SwimMembers::has_news() const {
  return std::any_of(members_.begin(), members_.end(),
                     [](const auto& m) { return m.second.sends_left > 0; });
}

void SwimMembers::leave(TimePoint now) {
  ++me().latest.incarnation;
  set_state(now, me(), MemberState::kLeft);
}

size_t SwimMembers::live_count() const {
  return static_cast<size_t>(std::count_if(members_.begin(), members_.end(), [](const auto& m) {
    return m.second.latest.state <= MemberState::kSuspect;
  }));
}

void SwimMembers::spread(Member& member) {
  double scale = std::ceil(std::log10(static_cast<double>(live_count()) + 1));
  member.sends_left = config_.retransmit_multiplier * static_cast<size_t>(std::max(1.0, scale));
}

void SwimMembers::set_state(TimePoint now, Member& member, MemberState state) {
  if (member.latest.state != state) {
    member.changed_at = now;
    changed_ = true;
  }
  member.latest.state = state;
  if (state != MemberState::kSuspect) member.accusers.clear(), member.latest.accuser = {};
}

// Somebody doubts this node, or remembers more of it than it does: outbid that.
void SwimMembers::refute(const MemberUpdate& update) {
  const bool leaving = me().latest.state == MemberState::kLeft;
  const bool doubted = update.state != MemberState::kAlive && !leaving;
  if (update.incarnation < me().latest.incarnation) return;
  if (update.incarnation == me().latest.incarnation && !doubted) return;
  me().latest.incarnation = update.incarnation + 1;
  if (doubted && update.state == MemberState::kSuspect) health_.worsen(1);
  spread(me());
  changed_ = true;
}

void SwimMembers::say_where_i_am() {
  ++me().latest.incarnation;
  spread(me());
}

void SwimMembers::merge(TimePoint now, const MemberUpdate& update, const Address* from) {
  if (update.id == self_) return refute(update);
  auto at = members_.find(update.id);
  if (at == members_.end()) {
    if (members_.size() >= kGossipMembersMax) return;
    at = members_.emplace(update.id, Member{}).first;
    at->second.latest = update;
    at->second.changed_at = now;
    at->second.last_seen = now;
    if (update.state == MemberState::kSuspect) at->second.accusers.insert(update.accuser);
    if (from) fill_hosts(at->second.latest.meta, usual_host(update.meta, *from));
    spread(at->second);
    changed_ = true;
    return;
  }
  Member& member = at->second;
  MemberUpdate& known = member.latest;
  bool newer = update.incarnation > known.incarnation;
  if (update.incarnation < known.incarnation) return;
  // An earlier release has passed this update on without them.
  if (!newer && known.meta.hosts.empty() && !update.meta.hosts.empty())
    known.meta.hosts = update.meta.hosts, changed_ = true;
  if (!newer && update.state == MemberState::kSuspect && known.state == MemberState::kSuspect) {
    // One more witness shortens the time to defend itself, and is worth passing on.
    if (member.accusers.size() < 16 && member.accusers.insert(update.accuser).second) {
      known.accuser = update.accuser;
      spread(member);
    }
    return;
  }
  if (!newer && update.state <= known.state) return;
  MemberMeta meta = update.meta;
  if (from) fill_hosts(meta, usual_host(meta, *from));
  // An update passed on by a third node may still lack the host that this node has seen.
  fill_hosts(meta, known.meta.gossip.host);
  if (meta != known.meta) changed_ = true;
  // Its address is new. Behind a new router this node's is, too.
  if (from && meta.gossip.host != known.meta.gossip.host && now >= next_move_told_) {
    next_move_told_ = now + kCallBackoff.min;
    say_where_i_am();
  }
  known.meta = std::move(meta);
  known.incarnation = update.incarnation;
  set_state(now, member, update.state);
  if (update.state == MemberState::kSuspect) {
    known.accuser = update.accuser;
    if (newer) member.accusers.clear(), member.changed_at = now;
    member.accusers.insert(update.accuser);
  }
  spread(member);
}

void SwimMembers::suspect(TimePoint now, const NodeId& id) {
  auto at = members_.find(id);
  if (at == members_.end() || at->second.latest.state > MemberState::kSuspect) return;
  Member& member = at->second;
  set_state(now, member, MemberState::kSuspect);
  if (member.accusers.insert(self_).second) {
    member.latest.accuser = self_;
    spread(member);
  }
}

// An address has one holder at a time: the suspect does not listen there any more, and has not been
// heard from elsewhere since it was suspected (docs/internals/adr/0007-replacement.md).
bool SwimMembers::has_heir(const NodeId& id) const {
  const Member& suspect = members_.at(id);
  if (suspect.last_seen > suspect.changed_at) return false;
  return std::any_of(members_.begin(), members_.end(), [&](const auto& m) {
    return m.first != self_ && m.second.latest.state == MemberState::kAlive &&
           m.second.at_home > suspect.last_seen && is_heir(m.second, suspect);
  });
}

std::vector<NodeId> SwimMembers::moved_in(TimePoint now, const NodeId& id) {
  Member& member = members_.at(id);
  bool first = std::exchange(member.at_home, now) == TimePoint();
  std::vector<NodeId> before;
  if (!first) return before;
  for (const auto& [other, of] : members_)
    if (other != self_ && of.latest.state == MemberState::kAlive && is_heir(member, of))
      before.push_back(other);
  return before;
}

// One whose address another node of its
// name has taken gets one probe interval more, in which it could still be heard from.
void SwimMembers::bury(TimePoint now) {
  size_t live = live_count();
  for (auto& [id, member] : members_) {
    if (member.latest.state != MemberState::kSuspect) continue;
    size_t others = member.accusers.empty() ? 0 : member.accusers.size() - 1;
    Duration allowed = suspicion_timeout(config_, live, others);
    if (has_heir(id)) allowed = std::min(allowed, health_.stretched(config_.probe_interval));
    if (now - member.changed_at < allowed) continue;
    set_state(now, member, MemberState::kDead);
    spread(member);
  }
}

std::vector<NodeId> SwimMembers::pick(size_t count, const NodeId& except, bool dead) {
  std::vector<NodeId> ids;
  for (const auto& [id, member] : members_) {
    if (id == self_ || id == except) continue;
    bool live = member.latest.state <= MemberState::kSuspect;
    if (live != dead && member.latest.state != MemberState::kLeft) ids.push_back(id);
  }
  for (size_t i = 0; i < ids.size() && i < count; ++i)
    std::swap(ids[i], ids[i + rng_.below(ids.size() - i)]);
  if (ids.size() > count) ids.resize(count);
  return ids;
}

std::vector<std::string> SwimMembers::piggyback(size_t room, const NodeId& first) {
  std::vector<Member*> due;
  for (auto& [id, member] : members_) {
    bool about_receiver = id == first && member.latest.state != MemberState::kAlive;
    if (member.sends_left > 0 || about_receiver) due.push_back(&member);
  }
  std::stable_sort(due.begin(), due.end(), [&](const Member* a, const Member* b) {
    bool a_first = a->latest.id == first, b_first = b->latest.id == first;
    return a_first != b_first ? a_first : a->sends_left > b->sends_left;
  });
  std::vector<std::string> updates;
  for (Member* member : due) {
    std::string bytes = encode_update(member->latest);
    if (bytes.size() > room || updates.size() == 255) continue;
    room -= bytes.size();
    updates.push_back(std::move(bytes));
    if (member->sends_left > 0) --member->sends_left;
  }
  return updates;
}

std::vector<MemberView> SwimMembers::views() const {
  std::vector<MemberView> views;
  for (const auto& [id, m] : members_)
    views.push_back({id, m.latest.state, m.last_seen, m.rtt, m.latest.incarnation, m.latest.meta,
                     is_distant(m), m.datagram_bytes});
  return views;
}

void SwimMembers::measured(Member& member, Duration round_trip) {
  // After unanswered probes, a late answer measures the outage rather than the network. It would
  // lengthen every back-off for minutes.
  if (member.rtt == Duration::zero())
    member.rtt = round_trip;
  else if (health_.is_good() || round_trip < 2 * member.rtt)
    member.rtt = (member.rtt * 7 + round_trip) / 8;
  member.slow_probes =
      round_trip < kDistantRoundTrip ? 0 : std::min(member.slow_probes + 1, kDistantProbes);
  if (!config_.announces_distances) return;
  member.distance.add(round_trip);
  MemberMeta meta = me().latest.meta;
  meta.distances.clear();
  for (const auto& [id, other] : members_) {
    // Others take a member for near that the list leaves out, so it has to be complete.
    const bool unknown = other.probed == TimePoint() || other.distance.wants_probe();
    if (unknown && id != self_ && other.latest.state == MemberState::kAlive) return;
    const int64_t ms = std::min<int64_t>(ms_of(other.distance.value()), UINT16_MAX);
    if (ms > 0 && meta.distances.size() < kDistancesMax)
      meta.distances[id_prefix(id)] = static_cast<uint16_t>(ms);
  }
  changed_ = changed_ || meta != me().latest.meta;
  announce(std::move(meta));
}

void SwimMembers::update_meta(MemberMeta meta) {
  meta.distances = me().latest.meta.distances;
  announce(std::move(meta));
}

void SwimMembers::announce(MemberMeta meta) {
  if (me().latest.meta == meta) return;
  me().latest.meta = std::move(meta);
  ++me().latest.incarnation;
  spread(me());
}

void SwimMembers::forget(const NodeId& id) {
  auto at = members_.find(id);
  if (at != members_.end() && at->second.latest.state >= MemberState::kDead) members_.erase(at);
}

}  // namespace covey
