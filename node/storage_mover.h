// StorageMover: the storage layers' part in a change of the layout (cluster/layout/data_mover.h).
#pragma once

#include "base/async/runtime.h"
#include "cluster/layout/data_mover.h"
#include "store/meta/kv.h"
#include "store/sync/block_repair.h"
#include "store/sync/disk_probe.h"
#include "store/sync/row_sync.h"
#include "store/table/control_store.h"

namespace covey {

class ErasureService;

class StorageMover final : public DataMover {
 public:
  // Everything outlives it.
  StorageMover(Runtime runtime, Kv& kv, RegisterService& registers, RowSync& rows,
               BlockRepair& blocks, DiskProbe& probe, ControlStore& control,
               const ErasureService& erasure, const Topology& topology)
      : runtime_(runtime),
        kv_(kv),
        registers_(registers),
        rows_(rows),
        blocks_(blocks),
        probe_(probe),
        control_(control),
        erasure_(erasure),
        topology_(topology) {}

  Task<Status> catch_up_rows(PartitionId partition, TimePoint deadline) override;
  Task<Status> settle(PartitionId partition, TimePoint deadline) override;
  Task<Status> catch_up_blocks(PartitionId partition, TimePoint deadline) override;
  Task<Status> catch_up_control(TimePoint deadline) override;
  Task<Status> purge_rows(PartitionId partition) override;
  Task<Status> purge_blocks(PartitionId partition, TimePoint deadline) override;
  bool wants_columns() const override;
  SelfHealingSetting self_healing() const override { return self_healing_setting(control_); }
  Task<Result<PartitionSizes>> sizes() override;
  uint64_t losses(PartitionId partition) const override {
    return blocks_.checks().losses(partition).blocks + probe_.findings();
  }

 private:
  Runtime runtime_;
  Kv& kv_;
  RegisterService& registers_;
  RowSync& rows_;
  BlockRepair& blocks_;
  DiskProbe& probe_;
  ControlStore& control_;
  const ErasureService& erasure_;
  const Topology& topology_;
  std::map<PartitionId, std::optional<RowComparison>> comparisons_;
  uint32_t epoch_ = 0;
  TimePoint epoch_since_;  // when blocks were first asked for in `epoch_`
};

}  // namespace covey
