// lost_stripe: five nodes convert their objects from 2+1 to 3+2, and the first one has lost a
// stripe. One replica can prepare it, and must not wait for the others forever. Then the node with
// the rest of that stripe is removed, and has to hand it over.
#include <sodium.h>

#include "base/core/log.h"
#include "store/erasure/service.h"
#include "tests/sim/cluster/three_nodes.h"

#define EXPECT(condition) c.expect((condition), #condition)

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kObjects = 12;
constexpr size_t kObjectBytes = 4 * kBlockBytes - 100 * kKiB;  // two narrow stripes

struct FiveNodes : ThreeNodes {
  FiveNodes() : ThreeNodes(1, Trace::Print::kNothing, kCopiesMax) {}

  // The versions of which any node has a row of this code.
  std::set<BlockKey> coded_with(ErasureCode code) const {
    std::set<BlockKey> versions;
    for (const auto& node : nodes)
      for (PartitionId home = 0; home < node->place.partitions; ++home) {
        const auto found = list_coded_rows(node->now()->kv(), home, std::nullopt, kObjects);
        for (const auto& [version, rows] : found.value())
          if (rows[code]) versions.insert({home, {version, 0}});
      }
    return versions;
  }
  // Remembers where the copies are now, because a repair also finds those that were dropped.
  void note_copies(PartitionId home, const std::vector<BlockId>& ids) {
    for (size_t node = 0; node < nodes.size(); ++node)
      for (const BlockId& id : ids)
        if (const std::optional<BlockPlace> place = segments(node).index().find({home, id}).value())
          copies.emplace(node, "/data/segments/" + SegmentFiles::name(place->segment),
                         place->start + place->head_bytes);
  }
  void corrupt_copies() {
    for (const auto& [node, path, offset] : copies)
      if (std::ranges::count(nodes[node]->host.disk.paths(), path) > 0)
        nodes[node]->host.disk.flip_bit(path, offset, 1);
  }

  std::set<std::tuple<size_t, std::string, uint64_t>> copies;
};

void convert_past_a_lost_stripe(FiveNodes& c) {
  for (auto& node : c.nodes) node->erasure_lead_bytes = kBlockBytes;
  CHECK(c.form());
  c.loop.run_for(1min);
  for (int i = 0; i < kObjects; ++i) EXPECT(c.put(i, kObjectBytes));
  c.loop.run_for(1min);
  std::map<BlockKey, uint32_t> all;
  for (size_t node = 0; node < c.nodes.size(); ++node) all.merge(c.blocks_of(node));
  const BlockKey first = all.begin()->first;
  const Stripe lost{first.id.version, ErasureCode::kNarrow, 2, 2};
  c.note_copies(first.home, lost.data());
  StorageClasses& classes = c.at(0).storage().erasure().classes();
  EXPECT(c.loop.run(classes.set("STANDARD", {true, false}, c.soon())).has_value());
  c.loop.run_for(10min);
  const std::set<BlockKey> versions = c.coded_with(ErasureCode::kNarrow);
  EXPECT(versions.size() == kObjects);
  c.note_copies(first.home, lost.data());
  c.corrupt_copies();

  LayoutEdit wish{.accepted = true, .tolerance = 2};
  EXPECT(c.loop.run(c.at(0).cluster().planner().apply(wish)).has_value());
  c.loop.run_for(30min);
  EXPECT(c.coded_with(ErasureCode::kWide) == versions);
  EXPECT(c.coded_with(ErasureCode::kNarrow) == std::set{first});
  if (!c.wrong.empty()) return;

  const BlockKey parity{first.home, lost.blocks().back()};
  size_t holder = 0;
  while (!c.segments(holder).index().has(parity)) CHECK(++holder < c.nodes.size());
  const size_t other = holder == 0 ? 1 : 0;
  wish = {.remove = {"n" + std::to_string(holder)}, .accepted = true, .tolerance = 1};
  EXPECT(c.loop.run(c.at(other).cluster().planner().apply(wish)).has_value());
  EXPECT(c.loop.run_until([&] { return c.blocks_of(holder).empty(); }, 30min));
  size_t copies = 0;
  for (size_t node = 0; node < c.nodes.size(); ++node) copies += c.blocks_of(node).count(parity);
  EXPECT(copies == kCopiesDefault);
}

}  // namespace
}  // namespace covey::sim

int main() {
  covey::sim::use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  covey::set_log_level("off");
  covey::sim::FiveNodes cluster;
  covey::sim::convert_past_a_lost_stripe(cluster);
  fmt::print("{} {}\n", cluster.wrong.empty() ? "ok" : "FAIL", cluster.wrong);
  return cluster.wrong.empty() ? 0 : 1;
}
