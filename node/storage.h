// Storage: everything between the node's own disks and the S3 API, put together in the order in
// which it depends on each other.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "config/config.h"
#include "node/block_layer.h"
#include "node/feature_list.h"
#include "node/object_layer.h"
#include "node/row_layer.h"
#include "node/storage_mover.h"
#include "peer/identity/secrets.h"
#include "proto/peers.h"
#include "store/crypt/aes_instructions.h"
#include "store/objects/users/accounts.h"
#include "store/sync/resync.h"

namespace covey {

class Audit;
class BodyMover;
class Checkpoint;
class ErasureService;

// What no operator sets, but a simulation does, to see in minutes what takes days.
struct StorageTuning {
  uint64_t segment_bytes = kSegmentBytes;
  size_t align_from_bytes = kDirectBytesMin;
  size_t open_segments_max = kOpenSegmentsMax;
  Duration reclaim_pause = ReclaimSettings().pause;
  ResyncSettings resync;
  std::optional<Duration> audit_pause;
  SyncSizes sync_sizes;
  Duration erasure_pause = std::chrono::seconds(10);
  Duration body_pause = std::chrono::seconds(5);
  uint64_t evict_below_percent = SegmentOptions().evict_below_percent;
  decltype(SegmentOptions::written_ms) written_ms;  // simulated files have no times
  std::set<size_t> hard_disk_dirs;
  size_t carried_bytes_max = kCarriedBytesMax;
  bool measures_flushes = true;  // otherwise a hard disk always counts as slow
  DiskWaits* disk_waits = nullptr;
  Rng* sample_rng = nullptr;
  bool has_aes = has_aes_instructions();
};

class Storage {
 public:
  // Everything handed in outlives it. `boot` counts this node's starts.
  Storage(Runtime runtime, Jobs& jobs, const Config& config, const SecretRing& secrets, Kv& kv,
          Peers& peers, Topology& topology, uint64_t boot, StorageTuning tuning = {});
  // REQUIRES: stop() has completed if open() was called.
  ~Storage();

  // Registers its handlers with the peers. Before they start. `fatal` is told once when a data disk
  // failed. Errors: kCorrupt, kNoSpace, kIo.
  Task<Status> open(std::function<void(const Error&)> fatal);
  // Moves what this node keeps when the layout changes.
  DataMover& mover() { return *mover_; }
  // Call it with each layout that the node adopts.
  void on_adopt(const LayoutState& state);
  // What runs for long is to end soon: before those are joined who wait for it. Call it after
  // take_leave().
  void request_stop();
  // Begins what goes on in the background; the topology has a layout and the peers answer.
  void start();
  // Readers of queues and watchers get their answers now, so that their requests end. Requests that
  // wait for a slow line end at the deadline.
  void end_waiting(TimePoint deadline);
  // Gives read leases back, and saves the features' progress. Call it while the other nodes
  // are still reached.
  Task<void> take_leave();
  Task<void> stop();

  const FeatureList& features() const { return features_; }
  MemoryBudget& memory() { return memory_; }
  // Of everything below the gateway. REQUIRES: open() has succeeded.
  Levels levels();
  // The layers. REQUIRES: open() has succeeded.
  BlockLayer& blocks() { return *blocks_; }
  RowLayer& rows() { return *rows_; }
  Accounts& accounts() { return *accounts_; }
  ErasureService& erasure() { return *erasure_; }
  // REQUIRES: start() was called.
  ObjectLayer& objects() { return *objects_; }
  ObjectStage object_stage();
  // All zero before start().
  std::optional<TimePoint> compared(PartitionId partition) const {
    return resync_ ? resync_->compared(partition) : std::nullopt;
  }
  Resync::Progress resync_progress() const {
    return resync_ ? resync_->progress() : Resync::Progress();
  }
  Reclaimer::Progress reclaimed() const {
    return objects_ ? objects_->reclaimer().progress() : Reclaimer::Progress();
  }

 private:
  MetadataStage metadata_stage();
  void start_sync();

  Runtime runtime_;
  Jobs& jobs_;
  const Config& config_;
  SecretRing secrets_;
  Kv& kv_;
  Peers& peers_;
  Topology& topology_;
  const uint64_t boot_;
  StorageTuning tuning_;
  MemoryBudget memory_;
  Scope scope_;
  std::unique_ptr<BlockLayer> blocks_;
  std::unique_ptr<RowLayer> rows_;
  std::unique_ptr<Accounts> accounts_;
  std::unique_ptr<ErasureService> erasure_;
  std::unique_ptr<StorageMover> mover_;
  std::unique_ptr<ObjectLayer> objects_;
  FeatureList features_ = make_features();
  std::unique_ptr<ChangedBlocks> changed_blocks_;
  std::unique_ptr<Checkpoint> checkpoint_;
  std::unique_ptr<Resync> resync_;
  std::unique_ptr<Audit> audit_;
  std::unique_ptr<BodyMover> body_mover_;
};

}  // namespace covey
