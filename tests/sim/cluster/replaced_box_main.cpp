// replaced_box: one of three nodes is lost, and an empty box takes its place. Every block has to
// cross the network to the new node once (store/sync).
//
//   replaced_box [--seeds N] [--seed FIRST] [--trace]
#include <sodium.h>

#include <cstdlib>
#include <map>
#include <string>

#include "base/core/log.h"
#include "store/block/block_messages.h"
#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/seeded_sodium.h"
#include "tests/sim/cluster/sim_node.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr size_t kNodes = 3;
constexpr int kObjectsBefore = 150, kObjectsMeanwhile = 50;  // written while the box is dead
constexpr size_t kLongEvery = 20;                            // objects; these have two blocks
constexpr size_t kLongBytes = kBlockBytes + 100 * kKiB;
constexpr Duration kWithin = 10min;
constexpr Duration kAfterwards = 2min;  // after all is there: what else comes

class ReplacedBox {
 public:
  ReplacedBox(uint64_t seed, Trace::Print print)
      : rng_(seed), trace_(loop_, print), net_(loop_, rng_.split("net")), wires_(net_) {
    seed_sodium(seed);
    // A network on which a block is under way for a while.
    net_.faults.delay_max = rng_.chance(0.5) ? 2ms : 40ms;
    for (size_t i = 0; i < kNodes; ++i) {
      SimNode::Place place{i, kNodes, kNodes, 16};
      nodes_.push_back(std::make_unique<SimNode>(net_, wires_, rng_, trace_, place));
      nodes_.back()->journal_file_bytes = 4 * kMiB;
      nodes_.back()->resync_every = ResyncSettings().every;
      nodes_.back()->reclaim_pause = ReclaimSettings().pause;
    }
  }
  ~ReplacedBox() {
    for (auto& node : nodes_) loop_.run(node->end());
    loop_.run_until_idle();
  }

  // Empty: the new node has everything.
  std::string run() {
    for (auto& node : nodes_) node->start();
    if (!loop_.run_until([this] { return stands(); }, kWithin)) return "the cluster does not form";
    auto bucket = loop_.run(nodes_[0]->now()->objects().buckets().create(
        {"bucket", "owner", "us-east-1"}, nodes_[0]->now()->clock().after(10s)));
    if (!bucket) return "no bucket can be made";
    bucket_ = *bucket;
    for (int i = 0; i < kObjectsBefore; ++i)
      if (!put(i)) return "an object cannot be written";
    SimNode& box = *nodes_.back();
    box.crash(SimNode::Crash::kPower);
    for (int i = 0; i < kObjectsMeanwhile; ++i)
      if (!put(kObjectsBefore + i)) return "an object cannot be written by two of three";
    loop_.run_for(30s);
    box.wipe();
    net_.on_body = [this](const NodeId&, const NodeId& to, const PeerMessage& message) {
      if (to == nodes_.back()->id) received_bytes_ += message.body.size();
    };
    box.start();
    if (!loop_.run_until([this] { return stands() && whole(); }, kWithin))
      return "the new node does not get everything";
    trace_.line("the new node has everything");
    loop_.run_for(kAfterwards);
    return {};
  }

  uint64_t received_bytes() const { return received_bytes_; }
  // That the new node has to have.
  uint64_t block_bytes() const {
    uint64_t all = 0;
    for (const auto& [block, bytes] : blocks_of(*nodes_[0])) all += bytes;
    return all;
  }

 private:
  // Three members, each with all copies, and nothing to do.
  bool stands() const {
    for (const auto& node : nodes_) {
      if (!node->serving()) return false;
      auto state = node->now()->cluster().layout();
      if (state->joint() || state->current.members.size() != kNodes) return false;
      if (!state->current.find(node->id)) return false;
      if (node->now()->storage().resync_progress().behind > 0) return false;
    }
    return true;
  }

  bool put(int number) {
    const size_t bytes = static_cast<size_t>(number) % kLongEvery == 0
                             ? kLongBytes
                             : 8 * kKiB + rng_.below(64 * kKiB);
    Incarnation& at = *nodes_[rng_.below(kNodes - 1)]->now();
    PutRequest request;
    request.bucket = bucket_;
    request.key = "object " + std::to_string(number);
    ChunkSource body({number + 1, 0, bytes});
    return loop_.run(at.objects().put(std::move(request), body, at.clock().after(10s))).has_value();
  }

  static std::map<BlockKey, uint32_t> blocks_of(SimNode& node) {
    std::map<BlockKey, uint32_t> blocks;
    for (PartitionId home = 0; home < node.place.partitions; ++home) {
      auto found = node.now()->storage().blocks().service().segments().index().list(
          home, std::nullopt, 10000);
      for (const BlockIndex::Listed& one : *found) blocks[{home, one.id}] = one.bytes;
    }
    return blocks;
  }
  bool whole() const { return blocks_of(*nodes_.back()) == blocks_of(*nodes_[0]); }

  SimLoop loop_;
  SimRng rng_;
  Trace trace_;
  SimNetwork net_;
  SimWires wires_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  BucketRef bucket_;
  uint64_t received_bytes_ = 0;
};

bool run_seed(uint64_t seed, Trace::Print print) {
  ReplacedBox world(seed, print);
  std::string wrong = world.run();
  if (wrong.empty() && world.received_bytes() != world.block_bytes())
    wrong = "not every byte came once";
  fmt::print("seed {}: {} bytes of blocks, {} came{}{}\n", seed, world.block_bytes(),
             world.received_bytes(), wrong.empty() ? "" : ": ", wrong);
  return wrong.empty();
}

}  // namespace
}  // namespace covey::sim

int main(int argc, char** argv) {
  using namespace covey;
  sim::use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  uint64_t first = 1, seeds = 1;
  auto print = sim::Trace::Print::kNothing;
  set_log_level("off");
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    if (arg == "--trace") print = sim::Trace::Print::kLines;
    if (arg == "--log") set_log_level("debug");
    if (arg == "--seeds" && i + 1 < argc) seeds = std::strtoull(argv[++i], nullptr, 10);
    if (arg == "--seed" && i + 1 < argc) first = std::strtoull(argv[++i], nullptr, 10);
  }
  bool good = true;
  for (uint64_t i = 0; i < seeds; ++i) good = sim::run_seed(first + i, print) && good;
  return good ? 0 : 1;
}
