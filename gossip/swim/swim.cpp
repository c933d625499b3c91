// Swim: who is asked when, and what is answered.
#include "gossip/swim/swim.h"

#include <algorithm>

#include "base/core/check.h"
#include "gossip/swim/seal.h"

namespace covey {
namespace {

constexpr size_t kPlainBytesMax = kGossipDatagramBytesMax - kSealOverheadBytes;
constexpr size_t kRelaysMax = 256;
constexpr uint32_t kSpareSeedTries =
    4;  // with each pause: a box that was just invited has to start
constexpr size_t kUdpIpv4HeaderBytes = 28, kUdpIpv6HeaderBytes = 48;

GossipTarget target_of(const SwimMembers::Member& member) {
  return {member.latest.meta.gossip, member.latest.id, member.by_stream_since.has_value()};
}

bool any_distant(const SwimMembers& members) {
  return std::ranges::any_of(members.all(),
                             [&](const auto& one) { return members.is_distant(one.second); });
}

size_t count_alive(const SwimMembers& members, const std::vector<NodeId>& nodes) {
  return static_cast<size_t>(std::ranges::count_if(nodes, [&members](const NodeId& id) {
    const auto member = members.all().find(id);
    return member != members.all().end() && member->second.latest.state == MemberState::kAlive;
  }));
}

}  // namespace

Swim::Swim(SwimOptions options, Rng& rng)
    : config_(options.config),
      self_(options.self),
      health_(config_.local_health_max),
      members_(config_, health_, rng,
               {options.self, options.incarnation, MemberState::kAlive, {}, options.meta}),
      clones_(rng) {
  set_seeds(std::move(options.seeds));
}

void Swim::send(SwimEffects& out, const GossipTarget& to, GossipMessage head, const NodeId& about) {
  std::string bare = encode_gossip(head, {});
  out.send.push_back(
      {to, encode_gossip(head, members_.piggyback(kPlainBytesMax - bare.size(), about))});
}

void Swim::send_state(SwimEffects& out, const GossipTarget& to, GossipKind kind) {
  GossipMessage head;
  head.kind = kind;
  const size_t bare = encode_gossip(head, {}).size();
  std::vector<std::string> updates;
  size_t size = bare;
  auto flush = [&] {
    out.send.push_back({to, encode_gossip(head, updates)});
    updates.clear();
    size = bare;
    head.kind = GossipKind::kPush;  // one request is enough
  };
  updates.push_back(encode_update(members_.me().latest));
  size += updates.back().size();
  for (const auto& [id, member] : members_.all()) {
    if (id == self_) continue;
    std::string bytes = encode_update(member.latest);
    if (size + bytes.size() > kPlainBytesMax || updates.size() == 255) flush();
    size += bytes.size();
    updates.push_back(std::move(bytes));
  }
  flush();
}

SwimEffects Swim::tick(TimePoint now) {
  SwimEffects out;
  members_.me().last_seen = now;
  edited_ = false;
  clones_.tick(now);
  if (leaving_) return out;
  if (probe_ && !probe_->asked_others && now >= probe_->ask_others_at) ask_others(out);
  if (probe_ && now >= probe_->ends_at) end_probe(now, out);
  if (!probe_ && now >= next_probe_) start_probe(now, out);
  tick_relays(now, out);
  members_.bury(now);
  if (now >= next_gossip_) {
    next_gossip_ = now + config_.gossip_interval;
    if (members_.has_news())
      for (const NodeId& id : members_.pick(config_.gossip_fanout, self_))
        send(out, target_of(members_.all().at(id)), {}, id);
  }
  if (now >= next_push_pull_) {
    next_push_pull_ = now + config_.push_pull_interval;
    for (const NodeId& id : members_.pick(1, self_)) {
      const SwimMembers::Member& member = members_.all().at(id);
      if (members_.is_distant(member)) {
        if (now < next_distant_push_pull_) continue;
        next_distant_push_pull_ = now + kDistantPushPullInterval;
      }
      send_state(out, target_of(member), GossipKind::kPushPull);
    }
  }
  if (now >= next_rejoin_) rejoin(now, out);
  call_for_others(now, out);
  out.changed = members_.take_changed();
  return out;
}

TimePoint Swim::idle_until(TimePoint now) const {
  const bool suspects = std::ranges::any_of(members_.all(), [](const auto& one) {
    return one.second.latest.state == MemberState::kSuspect;
  });
  if (suspects || !relays_.empty() || edited_) return now;
  if (hears_too_few(now) != next_call_.has_value()) return now;
  TimePoint until = std::min(next_push_pull_, next_rejoin_);
  if (!probe_) until = std::min(until, next_probe_);
  if (probe_) until = std::min(until, probe_->ends_at);
  if (probe_ && !probe_->asked_others) until = std::min(until, probe_->ask_others_at);
  if (members_.has_news()) until = std::min(until, next_gossip_);
  if (next_call_) until = std::min(until, *next_call_);
  if (!next_call_ && cluster_.size() > 1) until = std::min(until, silent_after());
  return until;
}

void Swim::set_seeds(std::vector<Address> seeds) {
  if (seeds.size() > kGossipSeedsMax) seeds.resize(kGossipSeedsMax);
  const auto is_new = [this](const Address& seed) { return std::ranges::count(seeds_, seed) == 0; };
  if (std::ranges::any_of(seeds, is_new)) next_rejoin_ = next_seeds_ = {}, spare_seed_rounds_ = 0;
  seeds_ = std::move(seeds);
}

// Alone: try the seeds every second. Otherwise now and then the seeds that no live member answers
// for, and one dead member: whoever was cut off learns that the others are back.
void Swim::rejoin(TimePoint now, SwimEffects& out) {
  bool alone = members_.live_count() < 2;
  next_rejoin_ = now + (alone ? Duration(std::chrono::seconds(1)) : config_.rejoin_interval);
  for (const NodeId& id : members_.pick(1, self_, true)) {
    // Nobody knows which of the two ways is open again.
    const Address& address = members_.all().at(id).latest.meta.gossip;
    for (const bool by_stream : {false, true})
      send_state(out, {address, id, by_stream}, GossipKind::kPushPull);
  }
  const bool spare =
      !alone && any_distant(members_) && count_alive(members_, cluster_) == cluster_.size();
  if (spare && now < next_seeds_) return;
  spare_seed_rounds_ = spare ? spare_seed_rounds_ + 1 : 0;
  next_seeds_ = now + kSpareSeedsBackoff.pause(spare_seed_rounds_ / kSpareSeedTries);
  for (const Address& seed : seeds_) {
    bool known = std::any_of(members_.all().begin(), members_.all().end(), [&](const auto& m) {
      return m.second.latest.state <= MemberState::kSuspect && m.second.latest.meta.gossip == seed;
    });
    if (!known) send_state(out, {seed}, GossipKind::kPushPull);
  }
}

TimePoint Swim::silent_after() const {
  const Duration pause = any_distant(members_) ? config_.distant_probe_interval : Duration::zero();
  return last_heard_ + pause + kSilentProbes * config_.probe_interval;
}

// Silence from all sides tells it long before each member is suspected.
bool Swim::hears_too_few(TimePoint now) const {
  if (cluster_.empty()) return !seeds_.empty() && members_.live_count() < 2;
  if (now > silent_after()) return cluster_.size() > 1;
  return cluster_.size() > 1 && 2 * count_alive(members_, cluster_) <= cluster_.size();
}

// Nodes of one machine have ports of their own.
std::vector<uint16_t> Swim::call_ports() const {
  std::vector<uint16_t> ports = {members_.me().latest.meta.gossip.port};
  auto add = [&ports](uint16_t port) {
    bool known = std::find(ports.begin(), ports.end(), port) != ports.end();
    if (!known && port != 0 && ports.size() < kCallPortsMax) ports.push_back(port);
  };
  for (const auto& [id, member] : members_.all()) add(member.latest.meta.gossip.port);
  for (const Address& seed : seeds_) add(seed.port);
  return ports;
}

// Whoever hears the call takes over where it comes from, since the incarnation is a new one, and
// answers there.
void Swim::call_for_others(TimePoint now, SwimEffects& out) {
  if (last_heard_ == TimePoint()) last_heard_ = now;  // it has just started
  if (!hears_too_few(now)) return next_call_.reset();
  if (!next_call_) {
    next_call_ = now + kCallAfter;
    calls_ = 0;
  }
  if (now < *next_call_) return;
  next_call_ = now + kCallBackoff.pause(calls_++);
  members_.say_where_i_am();
  GossipMessage call;
  call.kind = GossipKind::kPushPull;
  out.call = {encode_gossip(call, {encode_update(members_.me().latest)}), seeds_, call_ports()};
}

bool Swim::can_wait(TimePoint now, const SwimMembers::Member& member) const {
  return members_.is_distant(member) && member.latest.state == MemberState::kAlive &&
         now - member.probed < config_.distant_probe_interval;
}

void Swim::start_probe(TimePoint now, SwimEffects& out) {
  next_probe_ = now + health_.stretched(config_.probe_interval);
  NodeId target;
  while (!round_.empty() && target.is_zero()) {
    const auto* next = members_.find(round_.back());
    if (next && next->live() && !can_wait(now, *next)) target = round_.back();
    round_.pop_back();
  }
  if (target.is_zero()) {
    round_ = members_.pick(kGossipMembersMax, self_);  // shuffled
    std::erase_if(round_, [&](const NodeId& id) { return can_wait(now, members_.all().at(id)); });
    if (round_.empty()) return;
    target = round_.back();
    round_.pop_back();
  }
  SwimMembers::Member& member = *members_.find(target);
  if (member.by_stream_since && now - *member.by_stream_since > kGossipByStreamFor)
    member.by_stream_since.reset();
  Probe probe;
  probe.target = target;
  probe.by_stream = member.by_stream_since.has_value();
  probe.sequence = ++sequence_;
  probe.sent = now;
  probe.ask_others_at = now + health_.stretched(config_.probe_timeout);
  probe.ends_at = next_probe_;
  probe_ = probe;
  GossipMessage ping;
  ping.kind = GossipKind::kPing;
  ping.sequence = probe.sequence;
  ping.target = target;
  send(out, target_of(member), ping, target);
}

void Swim::ask_others(SwimEffects& out) {
  probe_->asked_others = true;
  auto* target = members_.find(probe_->target);
  if (!target) return;
  target->by_stream_since.reset();  // an earlier release takes no gossip that way
  GossipMessage ask;
  ask.kind = GossipKind::kPingReq;
  ask.sequence = probe_->sequence;
  ask.target = probe_->target;
  ask.address = target->latest.meta.gossip;
  for (const NodeId& id : members_.pick(config_.indirect_probes, probe_->target)) {
    ++probe_->nacks_expected;
    send(out, target_of(members_.all().at(id)), ask, id);
  }
  out.fallback.push_back({probe_->target, probe_->sequence});
}

// No ack in the whole interval. If those asked did not even nack, the fault may be here: local
// health falls by what was missing, and everything is given more time.
void Swim::end_probe(TimePoint now, SwimEffects& out) {
  size_t missing = probe_->nacks_expected - std::min(probe_->nacks, probe_->nacks_expected);
  uint32_t worse = probe_->nacks_expected == 0 ? 1 : static_cast<uint32_t>(missing);
  health_.worsen(worse);
  NodeId target = probe_->target;
  probe_.reset();
  members_.suspect(now, target);
}

void Swim::on_ack(TimePoint now, uint32_t sequence, SwimEffects& out) {
  if (probe_ && probe_->sequence == sequence) {
    if (auto* member = members_.find(probe_->target)) {
      member->last_seen = member->probed = now;
      if (!probe_->asked_others) {
        const Duration before = member->distance.value();
        members_.measured(*member, now - probe_->sent);
        if (member->distance.wants_probe()) round_.push_back(probe_->target);
        // Where one member is far, the next one may be, too.
        if (member->distance.wants_probe() || member->distance.value() > before)
          next_probe_ = std::min(next_probe_, now + kDistanceProbeAfter);
      }
    }
    health_.improve();
    probe_.reset();
    return;
  }
  auto relay = relays_.find(sequence);
  if (relay == relays_.end()) return;
  GossipMessage ack;
  ack.kind = GossipKind::kAck;
  ack.sequence = relay->second.origin_sequence;
  send(out, relay->second.reply_to, ack);
  relays_.erase(relay);
}

void Swim::on_ping_req(TimePoint now, const NodeId& sender, const GossipTarget& from,
                       const GossipMessage& message, SwimEffects& out) {
  if (relays_.size() >= kRelaysMax) return;
  Relay relay{sender,
              from,
              message.sequence,
              now + config_.probe_timeout * 4 / 5,
              now + config_.probe_interval * 4,
              false};
  uint32_t sequence = ++sequence_;
  relays_.emplace(sequence, relay);
  GossipMessage ping;
  ping.kind = GossipKind::kPing;
  ping.sequence = sequence;
  ping.target = message.target;
  const auto* known = members_.find(message.target);
  send(out, {message.address, message.target, known && known->by_stream_since}, ping,
       message.target);
}

void Swim::tick_relays(TimePoint now, SwimEffects& out) {
  for (auto at = relays_.begin(); at != relays_.end();) {
    Relay& relay = at->second;
    if (!relay.nacked && now >= relay.nack_at) {
      relay.nacked = true;
      GossipMessage nack;
      nack.kind = GossipKind::kNack;
      nack.sequence = relay.origin_sequence;
      send(out, relay.reply_to, nack);
    }
    at = now >= relay.ends_at ? relays_.erase(at) : std::next(at);
  }
}

std::vector<MemberView> Swim::members() const {
  std::vector<MemberView> views = members_.views();
  std::ranges::find(views, self_, &MemberView::id)->clone = clones_.clone();
  return views;
}

SwimEffects Swim::receive(TimePoint now, const NodeId& sender, const Address& from,
                          std::string_view plain) {
  SwimEffects out;
  auto message = decode_gossip(plain);
  if (!message || leaving_) return out;
  if (sender == self_) {
    for (std::string& reply : clones_.hear(now, from, *message, members_.me().latest))
      out.send.push_back({{from}, std::move(reply)});
    return out;
  }
  last_heard_ = now;
  const bool by_stream = from.host.empty();
  const GossipTarget back{from, by_stream ? sender : NodeId(), by_stream};
  for (const MemberUpdate& update : message->updates)
    members_.merge(now, update, update.id == sender && !by_stream ? &from : nullptr);
  if (auto* known = members_.find(sender)) {
    known->last_seen = now;
    const size_t header = is_ipv6(from.host) ? kUdpIpv6HeaderBytes : kUdpIpv4HeaderBytes;
    if (!by_stream) known->datagram_bytes += header + kSealOverheadBytes + plain.size();
    if (from == known->latest.meta.gossip) {
      for (const NodeId& before : members_.moved_in(now, sender)) {
        round_.push_back(before);
        next_probe_ = std::min(next_probe_, now);
      }
    }
    // It is believed gone, or is looked for in vain where it was: let it hear so, and refute.
    const MemberUpdate& latest = known->latest;
    const bool elsewhere = latest.state == MemberState::kSuspect && from != latest.meta.gossip;
    if (latest.state >= MemberState::kDead || elsewhere) send(out, back, {}, sender);
  }
  switch (message->kind) {
    case GossipKind::kGossip:
    case GossipKind::kPush: break;
    case GossipKind::kPing: {
      // An address may have gone to another node since.
      if (message->target != self_) break;
      GossipMessage ack;
      ack.kind = GossipKind::kAck;
      ack.sequence = message->sequence;
      send(out, back, ack, sender);
      break;
    }
    case GossipKind::kPingReq: on_ping_req(now, sender, back, *message, out); break;
    case GossipKind::kAck: on_ack(now, message->sequence, out); break;
    case GossipKind::kNack:
      if (probe_ && probe_->sequence == message->sequence) ++probe_->nacks;
      break;
    case GossipKind::kPushPull: send_state(out, back, GossipKind::kPush); break;
  }
  out.changed = members_.take_changed();
  return out;
}

SwimEffects Swim::fallback_acked(TimePoint now, uint32_t sequence) {
  SwimEffects out;
  if (!probe_ || probe_->sequence != sequence) return out;
  if (auto* member = members_.find(probe_->target); member && !probe_->by_stream)
    member->by_stream_since = now;
  on_ack(now, sequence, out);
  return out;
}

SwimEffects Swim::connected(const NodeId& node) {
  SwimEffects out;
  if (!leaving_) send_state(out, {.node = node, .by_stream = true}, GossipKind::kPushPull);
  return out;
}

SwimEffects Swim::leave(TimePoint now) {
  SwimEffects out;
  members_.leave(now);
  leaving_ = true;
  for (const NodeId& id : members_.pick(kGossipMembersMax, self_)) {
    members_.spread(members_.me());
    send(out, target_of(members_.all().at(id)), {}, self_);
  }
  out.changed = members_.take_changed();
  return out;
}

}  // namespace covey
