// OwnNumbers: what this node says of itself: to other nodes, which collect it (cluster_view.h), and
// in /metrics.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "admin/health_watch.h"
#include "admin/room.h"
#include "store/block/blocks.h"
#include "store/sync/losses.h"

namespace covey {

class OwnNumbers {
 public:
  // Partitions of this node that are not known to be up to date, and rows known to be lacking.
  struct Behind {
    uint64_t partitions = 0, rows = 0;
    std::string why;  // the last attempt failed; empty: none did
    BlockGaps gaps;
  };
  struct Sources {
    const Blocks& blocks;
    std::function<BoxSpace()> space;  // what this node's disks hold and have left
    std::function<ErasureFigures()> forms;
    std::function<bool()> no_room;                   // its data disks take no more blocks
    std::function<Behind()> behind;                  // of its rows and blocks
    std::function<size_t()> leaving;                 // partitions to be handed over and purged
    std::function<std::vector<Problem>()> problems;  // what this node knows of itself
  };
  // Everything outlives it. `health` remembers since when each problem is there.
  OwnNumbers(const ClusterClock& clock, HealthWatch& health, Sources sources)
      : clock_(clock), health_(health), sources_(std::move(sources)) {}

  // This node serves S3 now: from here on its store has more to say.
  void serve(const Losses& losses, std::function<std::vector<Problem>()> store_problems) {
    losses_ = &losses, store_problems_ = std::move(store_problems);
  }

  // One JSON object, for the node that asks.
  std::string text();
  void tell(MetricText& out) const;

 private:
  const ClusterClock& clock_;
  HealthWatch& health_;
  Sources sources_;
  const Losses* losses_ = nullptr;
  std::function<std::vector<Problem>()> store_problems_;
};

// Adds to `node` what its text() said.
void take_numbers(const Json& said, NodeView& node);
// [{"bucket", "key", "since_ms"}]
Json to_json(const LostObjects& lost);

}  // namespace covey
