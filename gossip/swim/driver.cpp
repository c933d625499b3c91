#include "gossip/swim/driver.h"

#include "base/core/human.h"
#include "base/core/log.h"

namespace covey {
namespace {

constexpr Duration kRefusalLogInterval = std::chrono::seconds(30);
constexpr size_t kCalledNetworksMax = 16;

}  // namespace

Gossip::Gossip(GossipOptions options, Loop& loop, Clock& clock, Datagrams& net, Rng& rng)
    : loop_(loop),
      clock_(clock),
      net_(net),
      connections_(options.connections),
      sealer_(options.secret, options.swim.self, options.boot),
      networks_(std::move(options.networks)),
      swim_(std::move(options.swim), rng) {
  secrets_ = std::move(options.also_accepted);
  secrets_.insert(secrets_.begin(), std::move(options.secret));
  sealer_.set_secrets(secrets_);
  publish();
}

Gossip::Members Gossip::members() const {
  std::lock_guard lock(mutex_);
  return members_;
}

void Gossip::publish() {
  auto fresh = std::make_shared<const std::vector<MemberView>>(swim_.members());
  std::lock_guard lock(mutex_);
  members_ = std::move(fresh);
}

void Gossip::start() {
  if (connections_)
    connections_->on_receive([this](Address from, std::string bytes) {
      loop_.post(
          [this, from = std::move(from), bytes = std::move(bytes)] { received(from, bytes); });
    });
  loop_.post([this] {
    running_ = true;
    net_.on_receive([this](const Address& from, std::string_view bytes) { received(from, bytes); });
    ticked_ = clock_.now();
    apply(swim_.tick(ticked_));
  });
}

void Gossip::stop(bool leave) {
  if (!running_) return;
  if (leave) apply(swim_.leave(clock_.now()));
  running_ = false;
  clock_.cancel(timer_);
  net_.on_receive([](const Address&, std::string_view) {});
}

void Gossip::update_meta(MemberMeta meta) {
  loop_.post([this, meta = std::move(meta)] {
    swim_.update_meta(meta);
    publish();
    plan_tick();
  });
}

void Gossip::set_seeds(std::vector<Address> seeds) {
  loop_.post([this, seeds = std::move(seeds)] {
    swim_.set_seeds(seeds);
    plan_tick();
  });
}

void Gossip::set_cluster(std::vector<NodeId> nodes) {
  loop_.post([this, nodes = std::move(nodes)] {
    swim_.set_cluster(nodes);
    plan_tick();
  });
}

void Gossip::allow_calls(bool allowed) {
  loop_.post([this, allowed] { calls_allowed_ = allowed; });
}

void Gossip::set_secrets(std::vector<std::string> secrets) {
  loop_.post([this, secrets = std::move(secrets)] {
    secrets_ = secrets;
    sealer_.set_secrets(secrets_);
  });
}

void Gossip::send_unsealed(Address to, std::string bytes) {
  loop_.post([this, to = std::move(to), bytes = std::move(bytes)] {
    if (running_) send({to}, bytes);
  });
}

void Gossip::ask_unsealed(Address to, std::string bytes) {
  loop_.post([this, to = std::move(to), bytes = std::move(bytes)] {
    if (running_) net_.send(to, bytes);
    if (running_ && connections_) connections_->ask(to, bytes);
  });
}

void Gossip::forget(NodeId id) {
  loop_.post([this, id] {
    swim_.forget(id);
    publish();
    plan_tick();
  });
}

void Gossip::fallback_acked(uint32_t sequence) {
  loop_.post([this, sequence] {
    if (running_) apply(swim_.fallback_acked(clock_.now(), sequence));
    publish();
  });
}

void Gossip::connected(NodeId node) {
  loop_.post([this, node] {
    if (running_) apply(swim_.connected(node));
  });
}

// Ticks that have nothing to do are left out, so that the thread of an idle node sleeps.
void Gossip::plan_tick() {
  if (!running_) return;
  const TimePoint at = std::max(ticked_ + Swim::kTick, swim_.idle_until(ticked_));
  if (timer_ != 0 && at == next_tick_) return;
  clock_.cancel(timer_);
  next_tick_ = at;
  timer_ = clock_.schedule(std::max(at, clock_.now()), [this] {
    timer_ = 0;
    ticked_ = clock_.now();
    apply(swim_.tick(ticked_));
    publish();
  });
}

void Gossip::received(const Address& from, std::string_view bytes) {
  if (!running_) return;
  if (on_unsealed_ && !bytes.empty() && static_cast<uint8_t>(bytes.front()) != kSealVersion)
    return on_unsealed_(from, bytes);
  auto opened = sealer_.open(bytes);
  if (opened.is(ErrorCode::kDenied) && Sealer::is_call(bytes)) return;  // another cluster's
  if (!opened) return refuse(from, opened.error());
  if (opened->secret > 0 && on_other_secret_) on_other_secret_(secrets_[opened->secret]);
  apply(swim_.receive(clock_.now(), opened->sender, from, opened->plain));
  publish();  // last_seen and rtt change with every datagram
}

void Gossip::send(const GossipTarget& target, std::string bytes) {
  Address to = target.to;
  if (connections_ && target.node.is_zero() && connections_->answer(to, bytes)) return;
  if (connections_ && !target.node.is_zero()) {
    GossipPath path = connections_->path(target.node);
    if (!path.host.empty()) to.host = std::move(path.host);
    if (target.by_stream || path.tunnel || unspecified(to.host))
      return connections_->send(target.node, std::move(bytes));
  }
  if (!target.by_stream) net_.send(to, bytes);
}

void Gossip::apply(SwimEffects effects) {
  for (const auto& datagram : effects.send) send(datagram, sealer_.seal(datagram.plain));
  if (effects.call && connections_)
    for (const Address& seed : effects.call->seeds)
      connections_->ask(seed, sealer_.seal(effects.call->plain));
  if (effects.call && calls_allowed_ && networks_) call(*effects.call);
  if (on_fallback_)
    for (const auto& fallback : effects.fallback) on_fallback_(fallback.node, fallback.sequence);
  plan_tick();
  if (!effects.changed) return;
  publish();
  if (on_change_) on_change_();
}

// Each datagram is sealed by itself: a box on two of the networks would take a copy for a replay.
void Gossip::call(const SwimEffects::Call& call) {
  std::vector<std::string> networks = networks_();
  if (networks.size() > kCalledNetworksMax) networks.resize(kCalledNetworksMax);
  log_debug("too few nodes are reachable; searching for others on {}",
            human_count(networks.size(), "network"));
  for (const std::string& network : networks)
    for (uint16_t port : call.ports)
      net_.send({network, port}, sealer_.seal(call.plain, Sealer::To::kEverybody));
}

void Gossip::refuse(const Address& from, const Error& error) {
  ++refused_;
  TimePoint now = clock_.now();
  if (error.code != ErrorCode::kDenied || now < next_refusal_log_) return;
  next_refusal_log_ = now + kRefusalLogInterval;
  log_warn(
      "rejected gossip from {}: {}; compare secret_file on both nodes (a node that was offline "
      "during a secret rotation needs a copy of the new secret)",
      from.str(), error.message);
}

}  // namespace covey
