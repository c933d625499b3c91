// Metrics: /metrics in Prometheus' text form. Each part of the node tells its own numbers.
#pragma once

#include <functional>

#include "admin/feature.h"
#include "admin/own_numbers.h"
#include "admin/upkeep_api.h"
#include "base/core/level.h"
#include "s3gw/ops/request_counters.h"

namespace covey {

class Metrics {
 public:
  // Everything outlives it. `server` adds what is not known here.
  Metrics(const Topology& topology, const HealthWatch& health, const OwnNumbers& numbers,
          const UpkeepApi& upkeep, std::function<void(MetricText&)> server)
      : topology_(topology),
        health_(health),
        numbers_(numbers),
        upkeep_(upkeep),
        server_(std::move(server)) {}

  // This node serves S3 now. `levels`: of its store.
  void serve(const SizeBook& sizes, std::function<Levels()> levels, const RequestCounters& requests,
             Features features) {
    sizes_ = &sizes, levels_ = std::move(levels), requests_ = &requests, features_ = features;
  }

  HttpResponse answer(WallTime now) const;

 private:
  void tell_cluster(MetricText& out) const;
  void tell_levels(MetricText& out) const;

  const Topology& topology_;
  const HealthWatch& health_;
  const OwnNumbers& numbers_;
  const UpkeepApi& upkeep_;
  std::function<void(MetricText&)> server_;
  // Null until this node serves S3.
  const SizeBook* sizes_ = nullptr;
  std::function<Levels()> levels_;
  const RequestCounters* requests_ = nullptr;
  Features features_;
};

}  // namespace covey
