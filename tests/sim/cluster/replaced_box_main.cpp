// replaced_box: one of three nodes is lost, and an empty box takes its place. Every block has to
// cross the network to the new node once (store/sync).
//
//   replaced_box [--seeds N] [--seed FIRST] [--trace]
#include <sodium.h>

#include <string>

#include "store/block/block_messages.h"
#include "tests/sim/cluster/seed_options.h"
#include "tests/sim/cluster/three_nodes.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kObjectsBefore = 150, kObjectsMeanwhile = 50;  // written while the box is dead
constexpr size_t kLongEvery = 20;                            // objects; these have two blocks
constexpr size_t kLongBytes = kBlockBytes + 100 * kKiB;
constexpr Duration kAfterwards = 2min;  // after all is there: what else comes

class ReplacedBox : ThreeNodes {
 public:
  using ThreeNodes::ThreeNodes;

  // Empty: the new node has everything.
  std::string run() {
    if (!form()) return "the cluster does not form";
    for (int i = 0; i < kObjectsBefore; ++i)
      if (!put(i)) return "an object cannot be written";
    SimNode& box = *nodes.back();
    box.crash(SimNode::Crash::kPower);
    for (int i = 0; i < kObjectsMeanwhile; ++i)
      if (!put(kObjectsBefore + i)) return "an object cannot be written by two of three";
    loop.run_for(30s);
    box.wipe();
    net.on_body = [this](const NodeId&, const NodeId& to, const PeerMessage& message) {
      if (to == nodes.back()->id) received_bytes_ += message.body.size();
    };
    box.start();
    if (!loop.run_until([this] { return is_caught_up() && whole(); }, kWithin))
      return "the new node does not get everything";
    trace.line("the new node has everything");
    loop.run_for(kAfterwards);
    return {};
  }

  uint64_t received_bytes() const { return received_bytes_; }
  // That the new node has to have.
  uint64_t block_bytes() const {
    uint64_t all = 0;
    for (const auto& [block, bytes] : blocks_of(0)) all += bytes;
    return all;
  }

 private:
  bool put(int number) {
    const size_t bytes = static_cast<size_t>(number) % kLongEvery == 0
                             ? kLongBytes
                             : 8 * kKiB + rng.below(64 * kKiB);
    return ThreeNodes::put(number, bytes);
  }
  bool whole() const { return blocks_of(2) == blocks_of(0); }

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
  const auto [first, seeds, print] = sim::parse_seed_options(argc, argv);
  bool good = true;
  for (uint64_t i = 0; i < seeds; ++i) good = sim::run_seed(first + i, print) && good;
  return good ? 0 : 1;
}
