// lost_stripe: five nodes convert their objects from 2+1 to 3+2, and the first one has lost a
// stripe. One replica can prepare it, and must not wait for the others forever.
#include <sodium.h>

#include "base/core/log.h"
#include "store/erasure/service.h"
#include "tests/sim/cluster/three_nodes.h"

#define EXPECT(condition) c.expect((condition), #condition)

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kObjects = 12;
constexpr size_t kObjectBytes = 3 * kBlockBytes + 100 * kKiB;  // two narrow stripes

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
  void corrupt_everywhere(const BlockKey& key) {
    for (size_t node = 0; node < nodes.size(); ++node)
      if (const std::optional<BlockPlace> place = segments(node).index().find(key).value())
        nodes[node]->host.disk.flip_bit("/data/segments/" + SegmentFiles::name(place->segment),
                                        place->start + place->head_bytes, 1);
  }
};

void convert_past_a_lost_stripe(FiveNodes& c) {
  for (auto& node : c.nodes) node->erasure_lead_bytes = kBlockBytes;
  CHECK(c.form());
  c.loop.run_for(1min);
  StorageClasses& classes = c.at(0).storage().erasure().classes();
  EXPECT(c.loop.run(classes.set("STANDARD", {true, false}, c.soon())).has_value());
  for (int i = 0; i < kObjects; ++i) EXPECT(c.put(i, kObjectBytes));
  c.loop.run_for(10min);
  const std::set<BlockKey> versions = c.coded_with(ErasureCode::kNarrow);
  CHECK(versions.size() == kObjects);
  const BlockKey first = *versions.begin();
  for (const BlockId& id : Stripe{first.id.version, ErasureCode::kNarrow, 2, 2}.blocks())
    c.corrupt_everywhere({first.home, id});
  LayoutEdit wish{.accepted = true, .tolerance = 2};
  EXPECT(c.loop.run(c.at(0).cluster().planner().apply(std::move(wish))).has_value());
  c.loop.run_for(30min);
  EXPECT(c.coded_with(ErasureCode::kWide) == versions);
  EXPECT(c.coded_with(ErasureCode::kNarrow) == std::set{first});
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
