// OwnNumbers: what this node says of itself: to other nodes, which collect it (cluster_view.h), and
// in /metrics.
#pragma once

#include <functional>
#include <string>

#include "admin/health_watch.h"
#include "admin/registry.h"
#include "admin/room.h"
#include "store/block/blocks.h"
#include "store/erasure/figures.h"
#include "store/sync/disk_probe.h"
#include "store/sync/losses.h"

namespace covey {

class OwnNumbers {
 public:
  // Partitions of this node that are not known to be up to date, and rows known to be lacking.
  struct Behind {
    uint64_t partitions = 0, rows = 0;
    std::string why;  // the last attempt failed; empty: none did
    BlockGaps gaps;
    uint32_t layout_epoch = 0;
    bool metadata_unchecked = false;
  };
  struct Sources {
    const Blocks& blocks;
    std::function<BoxSpace()> space;  // what this node's disks hold and have left
    std::function<ErasureFigures()> erasure;
    std::function<bool()> no_room;    // its data disks take no more blocks
    std::function<Behind()> behind;   // of its rows and blocks
    std::function<size_t()> leaving;  // partitions to be handed over and purged
    std::function<std::vector<api::Path>()> detours;
    std::function<api::DiskReads()> disk_reads;
    DiskProbe& probe;
  };
  // Everything outlives it. `health` remembers since when each problem is there.
  OwnNumbers(AdminRegistry& admin, const ClusterClock& clock, HealthWatch& health, Sources sources);

  // This node serves S3 now: from here on its store has more to say.
  void serve(const Losses& losses) { losses_ = &losses; }

 private:
  api::NodeNumbers numbers();
  Task<Result<PeerMessage>> answer_after_sample();
  void tell(MetricText& out) const;

  const AdminRegistry& admin_;
  const ClusterClock& clock_;
  HealthWatch& health_;
  Sources sources_;
  const Losses* losses_ = nullptr;
};

// Adds to `node` what it said of itself.
void take_numbers(const api::NodeNumbers& said, NodeView& node);

}  // namespace covey
