#include "tests/sim/cluster/operator.h"

#include <algorithm>
#include <utility>

#include "gossip/ring/bucket_copies.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kLookEvery = 1s;
constexpr Duration kRotateWithin = 2s;
// Copies of a cluster from which a machine may be lost for good.
constexpr uint32_t kCopiesToLose = 3;
constexpr std::chrono::seconds kOutageDelay = 5s;
// Other changes and faults may prevent self-healing.
constexpr Duration kOutageMax = 4min;

Task<void> restart_slowly(SimNode& node, SimLoop& loop) {
  co_await node.stop();
  co_await loop.sleep(100ms);
  if (node.off() && node.in_service) node.start();
}

}  // namespace

bool run_until_joined(World& world, const std::function<bool()>& done, Duration within) {
  SimLoop& loop = world.loop;
  if (!world.knobs.roles.drawn) return loop.run_until(done, within);
  for (const TimePoint until = loop.after(within); !loop.run_until(done, 10 * kLookEvery);) {
    if (loop.now() >= until) return false;
    for (SimNode* node : world.in_service()) {
      if (!node->serving() || node->config.role != NodeRole::kArbiter) continue;
      LayoutEdit wish{.add = {node->id.hex()}, .accepted = true};
      (void)loop.run(node->now()->cluster().planner().apply(std::move(wish)));
    }
  }
  return true;
}

bool tolerate_two(World& world, Duration within) {
  const auto is_done = [&world] {
    return std::ranges::all_of(world.in_service(), [](SimNode* node) {
      const auto state = node->now()->cluster().layout();
      return !state->joint() && state->current.tolerance == 2;
    });
  };
  for (const TimePoint until = world.loop.after(within); world.loop.now() < until;) {
    LayoutEdit wish{.accepted = true, .tolerance = 2};
    (void)world.loop.run(world.nodes[0]->now()->cluster().planner().apply(std::move(wish)));
    if (world.loop.run_until(is_done, 10 * kLookEvery)) return true;
  }
  return false;
}

Operator::Operator(World& world, SimRng rng)
    : world_(world),
      rng_(rng),
      keys_rng_(rng.split("keys")),
      wants_two_(world.knobs.begins_tolerant) {
  for (Change change : world_.knobs.changes)
    to_lose_ |= change == Change::kRemoveDead || change == Change::kReplace;
}

Task<void> Operator::run(Scope& scope) {
  for (Change change : world_.knobs.changes) {
    auto most = static_cast<uint64_t>(world_.knobs.change_pause_max.count());
    Duration pause(static_cast<int64_t>(rng_.below(most)));
    bool go_on = co_await scope.sleep(world_.loop, pause);
    if (!go_on) break;
    begin(change);
  }
  co_await restarts_.join();
  begun_ = true;
}

void Operator::begin(Change change) {
  world_.trace.line("change: {}", change_name(change));
  switch (change) {
    case Change::kJoin: return join();
    case Change::kDrain: return drain();
    case Change::kReturn: return bring_back();
    case Change::kRemoveDead: return lose(false);
    case Change::kReplace: return lose(true);
    case Change::kRevert: to_revert_ = true; return;
    case Change::kLongOutage: return begin_outage();
    case Change::kTolerate: wants_two_ = !wants_two_; return;
    default: return revise(change);
  }
}

void Operator::join() {
  for (auto& node : world_.nodes) {
    if (node->in_service || node->life() > 0) continue;
    node->in_service = node->wanted = true;
    return node->start();
  }
}

SimNode* Operator::any(bool wanted) {
  std::vector<SimNode*> some;
  for (SimNode* node : world_.in_service())
    if (node->wanted == wanted) some.push_back(node);
  return some.empty() ? nullptr : some[rng_.below(some.size())];
}

size_t Operator::wanted() const {
  return static_cast<size_t>(std::count_if(world_.nodes.begin(), world_.nodes.end(),
                                           [](auto& node) { return node->wanted; }));
}

// Other changes may have left too few nodes or zones.
uint32_t Operator::wanted_tolerance(const Layout& layout) const {
  const bool is_possible = layout.tolerance == 2 || bucket_copies(layout.members) == kCopiesMax;
  return wants_two_ && wanted() >= kCopiesMax && is_possible ? 2 : 1;
}

void Operator::drain() {
  size_t least = to_lose_ ? kCopiesToLose : 1;
  SimNode* node = any(true);
  if (!node || wanted() <= least) return;
  if (world_.knobs.has(Fault::kRot)) {
    // A wanted node that has not joined yet is no third copy, and rot could keep it from joining.
    const auto state = newest();
    const auto stays = [&](const auto& one) {
      return one.get() != node && one->wanted && state && state->current.find(one->id);
    };
    if (node->number == world_.knobs.victim ||
        std::cmp_less(std::ranges::count_if(world_.nodes, stays), kCopiesToLose))
      return;
  }
  if (node->number == 0 && world_.knobs.nat) return;  // it may be the only relay
  world_.trace.line("n{} is to go", node->number);
  node->wanted = false;
}

void Operator::bring_back() {
  for (auto& node : world_.nodes) {
    if (node->wanted || node->life() == 0 || node->config.role == NodeRole::kGateway) continue;
    world_.trace.line("n{} comes back", node->number);
    node->in_service = node->wanted = true;
    if (node->off()) node->start();
    return;
  }
}

// Of any one machine everything may be lost, when there are three copies.
bool Operator::may_lose() const {
  auto state = newest();
  return !lost_ && state && wanted() >= kCopiesToLose && state->current.copies >= kCopiesToLose &&
         (!state->joint() || state->next->copies >= kCopiesToLose) &&
         world_.nodes[world_.knobs.victim]->wanted;
}

void Operator::lose(bool replace) {
  // A node with damaged metadata has to be replaced.
  to_replace_ = replace && !lost_ && !may_lose() && world_.knobs.has(Fault::kRot);
  if (!may_lose()) return;
  lost_ = true;
  SimNode& node = *world_.nodes[world_.knobs.victim];
  node.crash(SimNode::Crash::kPower);
  if (replace) {
    node.wipe();
    return node.start();
  }
  world_.trace.line("n{} is dead", node.number);
  node.in_service = node.wanted = false;
}

void Operator::begin_outage() {
  SimNode& node = *world_.nodes[world_.knobs.victim];
  if (outage_ends_ || !may_lose() || wanted() <= kCopiesToLose) return;
  world_.trace.line("n{} has a long outage", node.number);
  outage_ends_ = world_.loop.after(kOutageMax);
  node.in_service = false;
  node.crash(SimNode::Crash::kPower);
}

// Self-healing stays on until no node is evicted. Later steps stop nodes for other purposes.
Task<void> Operator::continue_outage(std::shared_ptr<const LayoutState> state) {
  SimNode& node = *world_.nodes[world_.knobs.victim];
  const bool may_return = state->is_evicted(node.id) && rng_.chance(state->joint() ? 0.02 : 0.2);
  if (outage_ends_ && (may_return || world_.loop.now() >= *outage_ends_)) {
    world_.trace.line("n{} returns, {}", node.number,
                      !may_return      ? "not evicted"
                      : state->joint() ? "during a change"
                                       : "evicted");
    outage_ends_.reset();
    node.in_service = true;
    if (node.off()) node.start();
    co_await world_.loop.sleep(2s);  // until it is connected; self-healing is on meanwhile
  }
  const auto delay = outage_ends_ || !state->evicted.empty() ? kOutageDelay : 0s;
  if (delay == healing_delay_ && !is_healing_in_doubt_) co_return;
  const std::shared_ptr<Incarnation> at = world_.pick(rng_);
  if (!at) co_return;
  const Status done = co_await set_self_healing_delay(at->storage().accounts().tables(), delay,
                                                      at->clock().after(10s));
  healing_delay_ = delay, is_healing_in_doubt_ = !done || at->dead();
}

void Operator::revise(Change change) {
  SimNode* node = any(true);
  if (!node) return;
  if (change == Change::kCapacity) {
    node->capacity_bytes = rng_.chance(0.5) ? node->capacity_bytes * 2 : node->capacity_bytes / 2;
    world_.trace.line("n{} has {} bytes", node->number, node->capacity_bytes);
    if (node->serving())
      node->now()->cluster().own().set_space(world_.loop.now(), node->capacity_bytes,
                                             node->capacity_bytes / 2);
    return;
  }
  NodeRole& role = node->config.role;
  if (change == Change::kRole)
    role = role == NodeRole::kData ? NodeRole::kArbiter : NodeRole::kData;
  else
    node->config.zone = "z" + std::to_string(rng_.below(world_.knobs.zones + 1));
  world_.trace.line("n{} is in zone {} with role {}", node->number, node->config.zone,
                    role_name(role));
  restarts_.spawn(restart_slowly(*node, world_.loop));
}

std::shared_ptr<const LayoutState> Operator::newest() const {
  std::shared_ptr<const LayoutState> newest;
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) continue;
    auto state = node->now()->cluster().layout();
    if (!newest || state->epoch > newest->epoch) newest = std::move(state);
  }
  return newest;
}

Task<void> Operator::keep(Scope& scope) {
  for (bool go_on = true; go_on;) {
    go_on = co_await scope.sleep(world_.loop, kLookEvery);
    auto state = newest();
    if (!go_on || !state) continue;
    if (world_.knobs.encrypt && keys_rng_.chance(0.1)) co_await rotate_key();
    if (to_replace_) lose(true);
    see_to_machines(*state);
    co_await continue_outage(state);
    if (state->joint()) {
      // A damaged node holds up the change that leaves too few copies to replace it.
      const bool stuck = to_replace_ && state->next->copies < kCopiesToLose;
      if (std::exchange(to_revert_, false) || stuck) co_await take_back();
      continue;
    }
    LayoutEdit wish;
    for (const Member& member : state->current.members) {
      const SimNode& node = *world_.nodes[machine_of(member.id)];
      bool replaced = node.wanted && node.id != member.id;  // its heir takes its place by itself
      if (!node.wanted && !replaced) wish.remove.push_back(member.id.hex());
    }
    for (const EvictedNode& node : state->evicted)
      if (!world_.nodes[machine_of(node.id)]->wanted) wish.remove.push_back(node.id.hex());
    for (SimNode* node : world_.in_service()) {
      const bool may_wait = node->config.role == NodeRole::kArbiter && !state->member(node->id) &&
                            wish.remove.empty() && rng_.chance(0.3);
      const bool was_removed = state->has_departed(node->id) && !state->is_evicted(node->id);
      if (node->wanted && (was_removed || may_wait)) wish.add.push_back(node->id.hex());
    }
    const bool has_names = !wish.remove.empty() || !wish.add.empty();
    if (const uint32_t tolerance = wanted_tolerance(state->current);
        tolerance != state->current.tolerance && (tolerance == 1 || !has_names))
      wish.tolerance = tolerance;
    if (has_names || wish.tolerance || rng_.chance(0.1)) co_await ask(std::move(wish));
  }
}

// A node that was drained is switched off when it has handed everything over; one that was thought
// to be dead may come back with all it had.
void Operator::see_to_machines(const LayoutState& state) {
  for (auto& node : world_.nodes) {
    bool member = state.current.find(node->id) || (state.next && state.next->find(node->id));
    if (node->wanted || member || node->life() == 0 || !rng_.chance(0.1)) continue;
    if (!node->in_service && node->off()) {
      world_.trace.line("n{} was not dead", node->number);
      node->in_service = true;
      node->start();
    } else if (node->serving() && node->now()->cluster().mover().leaving() == 0 &&
               node->now()->cluster().layout()->epoch == state.epoch) {
      world_.trace.line("n{} is switched off", node->number);
      node->in_service = false;
      node->crash(SimNode::Crash::kPower);
    }
  }
}

Task<void> Operator::rotate_key() {
  std::shared_ptr<Incarnation> at = world_.pick(keys_rng_);
  if (!at) co_return;
  std::string key(kServerKey);
  Status done = co_await at->storage().accounts().encryption().rotate(
      std::move(key), world_.loop.after(kRotateWithin));
  world_.trace.line("n{} rotates the encryption key: {}", at->number(),
                    done ? "done" : to_string(done.error()));
  if (!done || !keys_rng_.chance(0.5)) co_return;
  std::string same(kServerKey);
  Status asked = co_await at->storage().objects().rewrapper().ask(std::move(same),
                                                                  world_.loop.after(kRotateWithin));
  world_.trace.line("n{} rewraps what is there: {}", at->number(),
                    asked ? "begun" : to_string(asked.error()));
}

Task<void> Operator::ask(LayoutEdit wish) {
  std::shared_ptr<Incarnation> at = world_.pick(rng_);
  if (!at) co_return;
  std::string what;
  for (const std::string& name : wish.remove) what += " -" + name.substr(0, 4);
  for (const std::string& name : wish.add) what += " +" + name.substr(0, 4);
  if (wish.tolerance) what += " tolerance " + std::to_string(*wish.tolerance);
  wish.accepted = true;
  Status done = co_await at->cluster().planner().apply(std::move(wish));
  world_.trace.line("n{} is asked for{}: {}", at->number(), what,
                    done ? "done" : to_string(done.error()));
}

Task<void> Operator::take_back() {
  std::shared_ptr<Incarnation> at = world_.pick(rng_);
  if (!at) co_return;
  Status done = co_await at->cluster().leader().revert();
  world_.trace.line("n{} takes the change back: {}", at->number(),
                    done ? "done" : to_string(done.error()));
}

bool Operator::conforms() const { return why_not().empty(); }

std::string Operator::why_not() const {
  auto state = newest();
  if (!begun_ || to_replace_) return "not every change has begun";
  if (outage_ends_ || healing_delay_ > 0s || is_healing_in_doubt_) return "self-healing is on";
  if (!state) return "nobody serves";
  if (state->joint()) return "the layout is joint";
  if (state->current.tolerance != wanted_tolerance(state->current)) return "the tolerance differs";
  if (state->current.has_surplus_copies()) return "five replicas remain";
  size_t members = 0;
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) return "a node does not serve";
    std::string name = "n" + std::to_string(node->number);
    Cluster& cluster = node->now()->cluster();
    if (cluster.layout()->epoch != state->epoch) return name + " has not heard of the layout";
    if (cluster.mover().leaving() > 0) return name + " has not handed everything over";
    const Member* member = state->current.find(node->id);
    if (node->wanted != (member != nullptr)) return name + (member ? " stays" : " is no member");
    if (!member) continue;
    ++members;
    if (member->zone != node->config.zone) return name + " is in another zone";
    if (member->arbiter != (node->config.role == NodeRole::kArbiter))
      return name + " has another role";
    if (member->capacity_bytes != node->capacity_bytes) return name + " has another capacity";
  }
  if (members != state->current.members.size()) return "a node that is gone is a member";
  return {};
}

}  // namespace covey::sim
