#include "tests/sim/cluster/recovery.h"

#include <algorithm>

#include "tests/sim/cluster/at_rest.h"
#include "tests/sim/cluster/client.h"
#include "tests/sim/cluster/operator.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRecoverWithin = 5min;
constexpr Duration kAskEvery = 5s;
// Across sites, the last write's third copy is forwarded after its answer.
constexpr Duration kThirdCopyWithin = 5s;
constexpr int kDraws = 8;

std::vector<NodeId> ids_of(const std::vector<SimNode*>& nodes) {
  std::vector<NodeId> ids;
  for (SimNode* node : nodes) ids.push_back(node->id);
  return ids;
}

}  // namespace

// Too many for a quorum, but of each partition a copy is left. None: no such draw was found.
std::vector<SimNode*> MajorityLoss::draw_lost(SimRng& from) {
  std::vector<SimNode*> up = world_.in_service();
  auto state = up.front()->now()->cluster().layout();
  // Who was taken out and still runs has had its day.
  for (SimNode* node : up)
    if (!state->current.find(node->id)) {
      node->in_service = node->wanted = false;
      node->crash(SimNode::Crash::kProcess);
    }
  std::erase_if(up, [](SimNode* node) { return !node->in_service; });
  for (int draw = 0; draw < kDraws && up.size() >= kCopiesDefault; ++draw) {
    for (size_t i = up.size() - 1; i > 0; --i) std::swap(up[i], up[from.below(i + 1)]);
    const size_t left = 1 + from.below((up.size() - 1) / 2);
    std::vector<SimNode*> lost(up.begin() + static_cast<std::ptrdiff_t>(left), up.end());
    const Remains remains = remains_without(*state, ids_of(lost));
    if (remains.gone == 0 && remains.no_bodies == 0 && remains.no_quorum > 0) return lost;
  }
  return {};
}

// Nothing is missing: everything had been compared, and nobody wrote when the others fell silent.
Task<void> MajorityLoss::read_what_is_left() {
  Client reader(world_, 98, world_.rng.split("left"));
  for (SimNode* node : world_.in_service()) {
    std::shared_ptr<Incarnation> at = node->now();
    at->storage().rows().read_only().set(true);
    for (const std::string& key : world_.keys) {
      bool read = co_await reader.read(at, key, false);
      if (!read) world_.complain("a key cannot be read from what is left: " + key);
    }
    bool listed = co_await reader.list(at, "", 3);
    if (!listed) world_.complain("the bucket cannot be listed from what is left");
    bool written = co_await reader.put(at, world_.keys[0], KeyOp::Kind::kPut);
    if (written) world_.complain("a node that only reads took a write");
    at->storage().rows().read_only().set(false);
  }
}

// True: the cluster is what runs, and nothing else.
bool MajorityLoss::whole() const {
  std::vector<SimNode*> up = world_.in_service();
  return std::all_of(up.begin(), up.end(), [&up](SimNode* node) {
    if (!node->serving()) return false;
    auto state = node->now()->cluster().layout();
    return !state->joint() && state->current.members.size() == up.size() &&
           node->now()->cluster().mover().leaving() == 0;
  });
}

void MajorityLoss::run() {
  SimRng dice = world_.rng.split("recovery");
  const std::vector<SimNode*> lost = draw_lost(dice);
  if (lost.empty()) return;
  world_.loop.run_for(kThirdCopyWithin);
  std::vector<std::string> names;
  for (SimNode* node : lost) {
    world_.trace.line("n{} is lost", node->number);
    names.push_back(node->id.hex());
    node->crash(SimNode::Crash::kPower);
    node->in_service = node->wanted = false;
  }
  world_.loop.run(read_what_is_left());

  bool recovered = false;
  for (TimePoint until = world_.loop.after(kRecoverWithin);
       !recovered && world_.loop.now() < until;) {
    world_.loop.run_for(kAskEvery);
    std::vector<SimNode*> left = world_.in_service();
    SimNode* asked = left[dice.below(left.size())];
    Status done = world_.loop.run(asked->now()->cluster().recovery().recover(names));
    world_.trace.line("n{} is to recover: {}", asked->number,
                      done ? "done" : to_string(done.error()));
    recovered = done.has_value();
  }
  if (!recovered) return world_.complain("what is left of the cluster cannot go on");
  world_.loop.run(world_.look_at_everything());

  // They were not lost, and are a majority of what there was.
  for (SimNode* node : lost) node->start();
  auto step_back = [&lost] {
    return std::all_of(lost.begin(), lost.end(), [](SimNode* node) {
      return node->now() && !node->now()->booting &&
             !node->now()->cluster().standing().retired().empty();
    });
  };
  if (!world_.loop.run_until(step_back, kRecoverWithin))
    return world_.complain("a node that was given up does not step back");
  world_.loop.run(world_.look_at_everything());

  const std::vector<SimNode*> survivors = world_.in_service();
  for (SimNode* node : lost) {
    node->crash(SimNode::Crash::kPower);
    node->wipe();
    // The first of the listed peers creates a cluster unless one of the others has one.
    std::vector<std::string>& peers = node->founding_peers;
    if (const std::string name = fmt::format("n{}", survivors.front()->number);
        !peers.empty() && std::ranges::count(peers, name) == 0)
      peers.push_back(name);
    node->in_service = node->wanted = true;
    node->start();
  }
  // The survivors may have to send all their blocks to each new node over a slow uplink.
  Duration within = kRecoverWithin;
  if (const uint64_t rate = world_.knobs.network.uplink_bytes_per_second; rate > 0)
    for (SimNode* node : world_.in_service())
      if (node->serving())
        within += std::chrono::seconds(
            lost.size() * node->now()->storage().blocks().service().usage().used_bytes / rate);
  if (!run_until_joined(world_, [this] { return whole(); }, within))
    return world_.complain("new nodes do not join the recovered cluster");
  world_.trace.line("recovered");
  AtRest(world_).converge();
  if (world_.good()) world_.loop.run(world_.look_at_everything());
}

}  // namespace covey::sim
