// ThreeNodes: a simulated cluster with one bucket and no random faults, for scripted scenarios.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/seeded_sodium.h"
#include "tests/sim/cluster/sim_node.h"

namespace covey::sim {

struct ThreeNodes {
  static constexpr size_t kNodes = 3;
  static constexpr Duration kWithin = std::chrono::minutes(10);

  ThreeNodes(uint64_t seed, Trace::Print print, size_t count = kNodes)
      : rng(seed), trace(loop, print), net(loop, rng.split("net")), wires(net) {
    seed_sodium(seed);
    // A network on which a block is under way for a while.
    net.faults.delay_max = std::chrono::milliseconds(rng.chance(0.5) ? 2 : 40);
    for (size_t i = 0; i < count; ++i) {
      const SimNode::Place place{i, count, count, 16};
      nodes.push_back(std::make_unique<SimNode>(net, wires, rng, trace, place));
      nodes.back()->journal_file_bytes = 4 * kMiB;
      nodes.back()->resync_every = ResyncSettings().every;
      nodes.back()->reclaim_pause = ReclaimSettings().pause;
    }
  }
  ~ThreeNodes() {
    net.script = {}, net.on_body = {}, net.on_arrival({});
    for (auto& node : nodes) loop.run(node->end());
    loop.run_until_idle();
  }

  // Keeps the first expectation that has failed.
  void expect(bool holds, const char* what) {
    if (!holds && wrong.empty()) wrong = what;
  }
  std::string wrong;

  // Starts the nodes and creates the bucket.
  bool form() {
    for (auto& node : nodes) node->start();
    if (!loop.run_until([this] { return is_caught_up(); }, kWithin)) return false;
    auto made =
        loop.run(at(0).objects().buckets().create({"bucket", "owner", "us-east-1"}, soon()));
    if (made) bucket = *made;
    return made.has_value();
  }

  // All are members, each with all its rows.
  bool is_caught_up() const {
    return std::ranges::all_of(nodes, [this](const auto& node) {
      if (!node->serving()) return false;
      const auto state = node->now()->cluster().layout();
      return !state->joint() && state->current.members.size() == nodes.size() &&
             state->current.find(node->id) && node->now()->storage().resync_progress().behind == 0;
    });
  }

  // Through one of the first two nodes.
  bool put(int number, size_t bytes) {
    const size_t node = rng.below(kNodes - 1);
    PutRequest request;
    request.bucket = bucket, request.key = key(number);
    ChunkSource body({number + 1, 0, bytes});
    return loop.run(at(node).objects().put(std::move(request), body, soon(node))).has_value();
  }

  std::map<BlockKey, uint32_t> blocks_of(size_t node) const {
    std::map<BlockKey, uint32_t> blocks;
    for (PartitionId home = 0; home < nodes[node]->place.partitions; ++home) {
      const auto found = segments(node).index().list(home, std::nullopt, SIZE_MAX);
      for (const BlockIndex::Listed& one : *found) blocks[{home, one.id}] = one.bytes;
    }
    return blocks;
  }

  static std::string key(int number) { return "object " + std::to_string(number); }
  Incarnation& at(size_t node) const { return *nodes[node]->now(); }
  SegmentStore& segments(size_t node) const {
    return at(node).storage().blocks().service().segments();
  }
  TimePoint soon(size_t node = 0) const { return at(node).clock().after(std::chrono::seconds(10)); }

  SimLoop loop;
  SimRng rng;
  Trace trace;
  SimNetwork net;
  SimWires wires;
  std::vector<std::unique_ptr<SimNode>> nodes;
  BucketRef bucket;
};

}  // namespace covey::sim
