// SelfHealingApi: /v1/self-healing, and what `covey status` says about self-healing.
#pragma once

#include <vector>

#include "admin/core.h"
#include "cluster/layout/cluster.h"

namespace covey {

class SelfHealingApi {
 public:
  // Everything outlives it.
  SelfHealingApi(AdminRegistry& admin, const AdminCore& core, const Cluster& cluster);

 private:
  api::SelfHealingState show() const;
  Task<Result<api::SelfHealingState>> enable(api::SelfHealingDelay request);
  Task<Result<api::SelfHealingState>> set_delay(std::chrono::seconds delay);
  Task<Result<api::SelfHealingState>> pause(bool paused);
  std::vector<Problem> problems() const;
  Problem evicted_problem(const EvictedNode& node) const;

  const AdminCore core_;
  const Cluster& cluster_;
};

}  // namespace covey
