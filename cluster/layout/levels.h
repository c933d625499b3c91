// LevelRise: takes the cluster on to a new level once every member runs a release that knows it
// (docs/internals/adr/0012-levels.md). Loop thread only.
#pragma once

#include <optional>

#include "cluster/layout/layout_changes.h"

namespace covey {

// So long every member runs a new release before the cluster's level rises. Until then each node
// can go back to the older release.
inline constexpr Duration kLevelPause = std::chrono::minutes(10);

class LevelRise {
 public:
  // `own`: the highest level that this release knows.
  LevelRise(uint32_t own, Duration pause, const Clock& clock, const LayoutRegister& layouts,
            const GossipView& gossip, LayoutChanges& changes)
      : own_(own),
        pause_(pause),
        clock_(clock),
        layouts_(layouts),
        gossip_(gossip),
        changes_(changes) {}

  // REQUIRES: there is a layout.
  Task<void> look();
  // Likewise in an epoch of its own, and only once objects are to be coded: from then on changes of
  // the layout wait for more nodes (gossip/ring/columns.h).
  Task<void> add_columns();

 private:
  uint32_t common() const;

  uint32_t own_;
  Duration pause_;
  const Clock& clock_;
  const LayoutRegister& layouts_;
  const GossipView& gossip_;
  LayoutChanges& changes_;
  std::optional<TimePoint> rises_;  // if nothing comes between
};

}  // namespace covey
