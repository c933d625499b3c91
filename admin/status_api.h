// StatusApi: `covey status`: all nodes, what is wrong, and how much room is left.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "admin/feature.h"
#include "base/async/loop.h"
#include "gossip/ring/room.h"

namespace covey {

class StatusApi {
 public:
  struct Sources {
    std::function<Json()> rotation;  // of the secret
    std::function<Json()> change;    // the layout change under way; null: none
    std::string region;
  };
  // Everything outlives it.
  StatusApi(const Clock& clock, Pool& cpu, const Topology& topology, ClusterView& view,
            HealthWatch& health, Sources sources)
      : clock_(clock),
        cpu_(cpu),
        topology_(topology),
        view_(view),
        health_(health),
        sources_(std::move(sources)) {}

  // This node serves S3 now.
  void serve(Features features) { features_ = features; }

  Task<HttpResponse> show();

 private:
  Task<std::optional<Growth>> growth(std::shared_ptr<const LayoutState> layout);

  const Clock& clock_;
  Pool& cpu_;
  const Topology& topology_;
  ClusterView& view_;
  HealthWatch& health_;
  Sources sources_;
  Features features_;
  std::optional<Growth> growth_;
  uint32_t growth_of_ = 0;  // the layout's epoch
};

}  // namespace covey
