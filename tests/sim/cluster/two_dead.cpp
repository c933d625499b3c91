#include "tests/sim/cluster/two_dead.h"

#include <algorithm>

#include "gossip/ring/bucket_copies.h"
#include "tests/sim/cluster/at_rest.h"
#include "tests/sim/cluster/client.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kNoticed = 15s;  // gossip has buried them, and holders have changed
constexpr Duration kTwoDeadDeadline = 10s;
constexpr Duration kBackWithin = 5min;

}  // namespace

bool TwoDead::has_quorum(PartitionId partition) const {
  std::vector<NodeId> up;
  for (SimNode* node : world_.in_service())
    if (node->serving()) up.push_back(node->id);
  for (SimNode* node : world_.in_service())
    if (node->serving())
      return replica_sets(*node->now()->cluster().layout(), partition).quorum(up);
  return false;
}

Task<void> TwoDead::kill_later(std::vector<SimNode*> nodes, SimRng dice) {
  for (SimNode* node : nodes) {
    co_await world_.loop.sleep(Duration(static_cast<int64_t>(dice.below(
        static_cast<uint64_t>(world_.knobs.think_max.count()) * world_.knobs.operations / 2 + 1))));
    world_.trace.line("n{} dies", node->number);
    node->crash(dice.chance(0.5) ? SimNode::Crash::kPower : SimNode::Crash::kProcess);
  }
}

Task<void> TwoDead::look_at_what_has_quorum() {
  Client client(world_, 97, world_.rng.split("two dead"));
  int made = 0;
  for (SimNode* node : world_.in_service()) {
    std::shared_ptr<Incarnation> at = node->now();
    if (!at || !at->serving()) continue;
    const std::string name = "made-" + std::to_string(++made);
    NewBucket wanted{name, "owner", "us-east-1"};
    auto fresh = co_await at->objects().buckets().create(std::move(wanted),
                                                         at->clock().after(kTwoDeadDeadline));
    if (!fresh) world_.complain("no bucket can be made: " + to_string(fresh.error()));
    auto buckets = co_await at->objects().buckets().all(at->clock().after(kTwoDeadDeadline));
    if (!buckets)
      co_return world_.complain("buckets cannot be listed: " + to_string(buckets.error()));
    if (std::none_of(buckets->begin(), buckets->end(),
                     [&](auto& one) { return one->name == name; }))
      world_.complain("a bucket that was made is not listed");
    // It may reach its new generation in some partitions and not in others.
    std::optional<std::string> value = name;
    auto set = co_await at->objects().buckets().set(kSimBucket, "tagging", std::move(value),
                                                    at->clock().after(kTwoDeadDeadline));
    world_.trace.line("n{}: a setting of the bucket changes: {}", node->number, set.has_value());
    const bool serves_all = at->cluster().layout()->current.tolerance == 2;
    if (serves_all) {
      const bool listed = co_await client.list(at, "", 3);
      if (!set || !listed) world_.complain("a bucket is not fully served without two nodes");
    }
    for (const std::string& key : world_.keys) {
      if (!serves_all && !has_quorum(world_.bucket->space.partition(key))) continue;
      if (serves_all) {
        const bool had = co_await client.read(at, key, false);
        if (!had) world_.complain("a key cannot be read without two nodes: " + key);
      }
      bool written = co_await client.put(at, key, KeyOp::Kind::kPut);
      if (!written) world_.complain("a key with a quorum cannot be written: " + key);
      bool read = co_await client.read(at, key, false);
      if (!read) world_.complain("a key with a quorum cannot be read: " + key);
    }
  }
}

bool TwoDead::run() {
  SimRng dice = world_.rng.split("two dead");
  std::vector<SimNode*> up = world_.in_service();
  auto state = up.front()->now()->cluster().layout();
  std::erase_if(up, [&](SimNode* node) { return !state->current.find(node->id); });
  if (up.size() < kBucketCopies || bucket_copies(state->current.members) < kBucketCopies)
    return true;
  for (size_t i = up.size() - 1; i > 0; --i) std::swap(up[i], up[dice.below(i + 1)]);
  up.resize(2);
  Scope deaths;
  deaths.spawn(kill_later(up, dice.split("when")));
  world_.work(false);
  CHECK(world_.loop.run_until([&] { return deaths.running() == 0; }, kBackWithin));
  world_.loop.run_for(kNoticed);
  world_.loop.run(look_at_what_has_quorum());
  if (dice.chance(0.3)) return false;
  for (SimNode* node : up) node->start();
  auto back = [&up] {
    return std::all_of(up.begin(), up.end(), [](SimNode* node) { return node->serving(); });
  };
  if (!world_.loop.run_until(back, kBackWithin))
    world_.complain("a node that was dead does not serve again");
  if (world_.good()) AtRest(world_).converge();
  if (world_.good()) world_.loop.run(world_.look_at_everything());
  return true;
}

}  // namespace covey::sim
