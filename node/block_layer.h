// BlockLayer: the blocks on this node's disks, and what keeps them whole.
#pragma once

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "config/config.h"
#include "store/block/block_service.h"
#include "store/sync/block_repair.h"
#include "store/sync/disk_probe.h"
#include "store/sync/orphans.h"
#include "store/sync/refusal_expiry.h"
#include "store/sync/scrub.h"

namespace covey {

// A version is given up when nothing of it was written for so many times the reclaim delay. That is
// also the shortest pause between two scans of all metadata.
inline constexpr int kOrphanDelays = 6;

class BlockLayer {
 public:
  // Everything handed in outlives it. Registers its handlers with the peers. `segments` says how
  // their files are written.
  BlockLayer(Runtime runtime, Scope& scope, MemoryBudget& memory, const Config& config, Kv& kv,
             Peers& peers, const Topology& topology, SegmentOptions segments);

  // Errors: kCorrupt, kNoSpace, kIo.
  Task<Status> open();
  // REQUIRES: the scope is joined.
  Task<void> close();

  // Whether a block would find its place on this node's disks now. Errors: kNoSpace, kOverloaded.
  Task<Status> make_room() { return segments_.make_room(); }
  SegmentWatch& watch() { return segments_.watch(); }
  BlockService& service() { return service_; }
  BlockRepair& repair() { return repair_; }
  Job arbiter_job() { return hand_over_.arbiter_job(); }
  Scrub& scrub() { return scrub_; }
  DiskProbe& probe() { return probe_; }
  Orphans& orphans() { return orphans_; }
  RefusalExpiry& refusals() { return refusals_; }

 private:
  SegmentStore segments_;
  BlockService service_;
  BlockRepair repair_;
  HandOver hand_over_;
  Scrub scrub_;
  DiskProbe probe_;
  Orphans orphans_;
  RefusalExpiry refusals_;
  bool open_ = false;
};

}  // namespace covey
