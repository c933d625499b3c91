// Deadlines: the time limits of operations and of their steps. Far sites and slow disks get more.
#pragma once

#include <algorithm>
#include <optional>

#include "base/async/scope.h"
#include "store/quorum/replicas.h"
#include "store/register/registers.h"

namespace covey {

class Deadlines {
 public:
  // Everything outlives it. A stop of `scope` ends all operations.
  Deadlines(const Clock& clock, const Topology& topology, const Scope& scope)
      : clock_(clock), topology_(topology), scope_(scope) {}

  // An operation may go on: its deadline has not come, and this node does not stop.
  bool in_time(TimePoint deadline) const {
    return clock_.now() < extended(deadline) && !scope_.stop_requested();
  }
  // An operation's deadline as slow disks have put it off so far. Pass the original one on, or the
  // limit is lost.
  TimePoint extended(TimePoint deadline) const {
    const std::optional<TimePoint> patient = topology_.patient_until();
    if (!patient || *patient <= deadline) return deadline;
    return std::min(*patient, deadline + kDeadlineExtensionMax);
  }
  // The end of a step that takes at most `step` in one room.
  TimePoint within(Duration step, TimePoint deadline = {INT64_MAX}) {
    const TimePoint now = clock_.now();
    return std::min(extended(deadline), now + step + 2 * distance(now).round_trip);
  }
  // The same for a step that needs the disks of a quorum.
  TimePoint within(const Replicas& at, Duration step, TimePoint deadline) {
    return within(step + kDiskWaitsPerStep * quorum_disk_wait(topology_, at), deadline);
  }
  // The caller's deadline, later where sites are so far apart that a request cannot meet it.
  TimePoint allowing_for_distance(TimePoint deadline) {
    return deadline + kRoundTripsMax * distance(clock_.now()).beyond_usual;
  }

 protected:
  const Distance& distance(TimePoint now) {
    if (now >= distance_known_until_)
      distance_ = distance_of(topology_), distance_known_until_ = now + std::chrono::seconds(1);
    return distance_;
  }

 private:
  static constexpr int kRoundTripsMax = 8;  // of one operation

  const Clock& clock_;
  const Topology& topology_;
  const Scope& scope_;
  Distance distance_;
  TimePoint distance_known_until_;
};

}  // namespace covey
