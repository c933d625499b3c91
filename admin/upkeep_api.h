// UpkeepApi: /v1/snapshots, /v1/repair and /v1/jobs: what this node does for its own data.
#pragma once

#include "admin/cluster_view.h"
#include "admin/registry.h"
#include "base/async/jobs.h"
#include "report/metric_text.h"
#include "store/block/blocks.h"
#include "store/meta/snapshots.h"
#include "store/sync/block_repair.h"
#include "store/sync/scrub.h"

namespace covey {

api::Job to_api(const Jobs::View& job);

class UpkeepApi {
 public:
  struct Sources {
    Snapshots& snapshots;
    Verifier& verifier;
    Scrub& scrub;
    const Blocks& blocks;
    const BlockRepair& block_repair;
    const Jobs& jobs;
  };
  // Everything outlives it.
  UpkeepApi(AdminRegistry& admin, const Clock& clock, ClusterView& view, Sources sources);

 private:
  api::SnapshotList snapshots() const;
  Task<Result<api::Repair>> repair();
  api::JobList jobs() const;
  void tell_metadata(MetricText& out) const;
  void tell_jobs(MetricText& out) const;

  const Clock& clock_;
  ClusterView& view_;
  Sources sources_;
};

}  // namespace covey
