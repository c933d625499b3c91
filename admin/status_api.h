// StatusApi: `covey status`: all nodes, what is wrong, and how much room is left.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "admin/health_watch.h"
#include "admin/registry.h"
#include "base/async/loop.h"
#include "gossip/ring/room.h"

namespace covey {

class StatusApi {
 public:
  // Everything outlives it.
  StatusApi(AdminRegistry& admin, const Clock& clock, Pool& cpu, const Topology& topology,
            ClusterView& view, HealthWatch& health, std::string region)
      : admin_(admin),
        clock_(clock),
        cpu_(cpu),
        topology_(topology),
        view_(view),
        health_(health),
        region_(std::move(region)) {
    admin.on(api::kGetStatus, &StatusApi::show, this);
  }

 private:
  Task<Result<api::ClusterStatus>> show();
  Task<std::optional<Growth>> growth(std::shared_ptr<const LayoutState> layout);

  const AdminRegistry& admin_;
  const Clock& clock_;
  Pool& cpu_;
  const Topology& topology_;
  ClusterView& view_;
  HealthWatch& health_;
  std::string region_;
  std::optional<Growth> growth_;
  uint32_t growth_of_ = 0;  // the layout's epoch
  TimePoint growth_until_;
};

}  // namespace covey
