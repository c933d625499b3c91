// BodyMover: moves the bodies of small objects from their rows into segments
// (docs/internals/adr/0039-small-objects.md).
//
// New bodies move in the order of their arrival, usually before a fold writes them to LMDB. A sweep
// moves all others, in the order of their objects' keys: once after an upgrade, and again if too
// many had to wait. It continues after a restart.
//
// A body moves only when its head is committed. Until then this replica may have the only copy, and
// a failed data disk would leave a head that replaces the object but has no data.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/block/block_service.h"
#include "store/meta/body_rows.h"
#include "store/sync/named_blocks.h"

namespace covey {

class BodyMover {
 public:
  // Everything outlives it.
  BodyMover(Runtime runtime, Kv& kv, const Topology& topology, BlockService& blocks)
      : runtime_(runtime),
        kv_(kv),
        topology_(topology),
        blocks_(blocks),
        arrivals_(body_arrivals_of(kv)) {}

  // Less than a full batch waits for `pause`.
  void start(Jobs& jobs, Scope& scope, Duration pause);

 private:
  struct Sweep {
    PartitionId partition = 0;  // the number of partitions when it has ended
    NamedBlocks::Position position;
    bool repeats = false;
  };

  bool is_enabled() const;
  bool is_arbiter() const;
  bool is_sweeping() const;
  Task<Status> pass(Scope& scope);
  Task<void> finish();
  // The first `count` of them, or fewer if the scope stops.
  Task<Status> move_arrivals(size_t count, const Scope* scope);
  Task<Status> await_and_move_arrivals(Scope& scope);
  bool awaits_commit(const BodyRow& body) const;
  // Returns the number of bodies that have moved. Those that await a commit join the arrivals.
  Task<Result<size_t>> move(std::vector<BodyRow> bodies);
  Task<Status> sweep_step();
  void repeat_sweep();
  Task<Status> load_sweep();
  Status save_sweep();

  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  BlockService& blocks_;
  BodyArrivals& arrivals_;
  Sweep sweep_;
  bool is_loaded_ = false;
  uint64_t swept_ = 0;  // bodies that sweeps have moved since the start
};

}  // namespace covey
