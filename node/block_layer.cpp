#include "node/block_layer.h"

namespace covey {
namespace {

ScrubSettings scrub_settings(const Config& config) {
  ScrubSettings settings;
  settings.interval = config.scrub_interval;
  settings.hours = [&config] { return config.scrub_hours; };
  return settings;
}

OrphanSettings orphan_settings(const Config& config) {
  OrphanSettings settings;
  settings.min_age = settings.pause = kOrphanDelays * config.reclaim_delay;
  return settings;
}

}  // namespace

BlockLayer::BlockLayer(Runtime runtime, Scope& scope, MemoryBudget& memory, const Config& config,
                       Kv& kv, Peers& peers, const Topology& topology, SegmentOptions segments)
    : segments_(std::move(segments), runtime, kv),
      service_(runtime, scope, memory, kv, peers, topology, segments_),
      repair_(runtime, kv, topology, service_),
      hand_over_(runtime, topology, service_),
      scrub_(runtime, kv, topology, service_, repair_, scrub_settings(config)),
      probe_(runtime.clock, segments_, scrub_),
      orphans_(runtime, scope, kv, peers, topology, service_, orphan_settings(config)),
      refusals_(runtime, kv, topology, service_) {
  peers.serve(PeerService::kOrphans, orphans_);
  repair_.checks().trusts_disks = [this] { return probe_.trusts_disks(); };
  service_.transfer().lines().background_limit = [&config, &clock = runtime.clock] {
    const bool holds = config.repair_bandwidth > 0 &&
                       config.repair_bandwidth_hours.contains(local_minute(clock.wall_now()));
    return holds ? config.repair_bandwidth : 0;
  };
}

Task<Status> BlockLayer::open() {
  open_ = true;
  CO_TRY_STATUS(co_await segments_.open([this](BlockKey key) { service_.recovered(key); }));
  co_return scrub_.open();
}

Task<void> BlockLayer::close() {
  if (open_) co_await segments_.close();
}

}  // namespace covey
