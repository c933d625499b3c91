// RowLayer: the rows on this node, and how they agree with those of the other replicas.
#pragma once

#include <memory>

#include "base/async/runtime.h"
#include "store/merged/service.h"
#include "store/objects/tables/tables.h"
#include "store/register/read_only.h"
#include "store/sync/bucket_usage.h"
#include "store/sync/row_sync.h"

namespace covey {

class RowLayer {
 public:
  // Everything handed in outlives it. `boot` counts this node's starts.
  RowLayer(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, Topology& topology, uint64_t boot);

  // Registers its handlers with the peers. Errors: kCorrupt, kIo.
  Task<Status> open(SyncSizes sync_sizes, std::vector<const RegisterTable*> feature_tables);
  // What runs for long is to end soon: before those are joined who wait for it.
  void request_stop();
  Task<void> stop();

  // REQUIRES for all below: open() has succeeded.
  RegisterService& registers() { return *registers_; }
  // What the objects read and write.
  ReadOnlyRegisters& read_only() { return *read_only_; }
  MergedRows& merged() { return *merged_; }
  RowSync& sync() { return *sync_; }
  BucketUsage& usage() { return *usage_; }
  ConflictLog& conflicts() { return conflicts_; }
  GarbageClock& garbage_clock() { return garbage_clock_; }

 private:
  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  Peers& peers_;
  Topology& topology_;
  GarbageClock garbage_clock_;
  ConflictLog conflicts_;
  ObjectTables tables_;
  std::unique_ptr<RegisterService> registers_;
  std::unique_ptr<ReadOnlyRegisters> read_only_;
  std::unique_ptr<RowSync> sync_;
  std::unique_ptr<BucketUsage> usage_;
  std::unique_ptr<MergedRows> merged_;
};

}  // namespace covey
