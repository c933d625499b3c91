// UpkeepApi: /v1/snapshots, /v1/repair and /v1/jobs: what this node does for its own data.
#pragma once

#include <string>

#include "admin/cluster_view.h"
#include "base/async/jobs.h"
#include "report/metric_text.h"
#include "store/block/blocks.h"
#include "store/meta/snapshots.h"
#include "store/sync/block_repair.h"
#include "store/sync/scrub.h"

namespace covey {

Json job_json(const Jobs::View& job);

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
  UpkeepApi(const Clock& clock, ClusterView& view, Sources sources)
      : clock_(clock), view_(view), sources_(sources) {}

  // What this node keeps for a rebuild of its metadata; POST begins a snapshot.
  Task<HttpResponse> snapshots(std::string method);
  // This node's own scrub and repairs, and what all nodes know to be lost.
  Task<HttpResponse> repair(std::string method, std::string action);
  Task<HttpResponse> jobs();

  void tell_metadata(MetricText& out) const;
  void tell_jobs(MetricText& out) const;

 private:
  const Clock& clock_;
  ClusterView& view_;
  Sources sources_;
};

}  // namespace covey
