// A cluster-wide lock for ControlTables::replace. A node writes a claim to a majority and then
// reads a majority, so of two concurrent claimants at least one sees the other and withdraws.
// Claims are ordinary control rows, one per node, which earlier releases also replicate.
#pragma once

#include <map>
#include <string>

#include "base/async/runtime.h"
#include "base/async/scope.h"
#include "base/core/ids.h"
#include "store/table/control.h"

namespace covey {

class ControlLock {
 public:
  static constexpr Duration kWaitMax = std::chrono::seconds(15);
  // After this time, a claim is assumed to belong to a node that has crashed.
  static constexpr Duration kClaimLifetime = 2 * kWaitMax;

  // `tables` outlives it, and `scope` is joined before it is destroyed.
  ControlLock(Runtime runtime, Scope& scope, ControlTables& tables, const NodeId& self);

  // On success, this node has every row that earlier holders had acknowledged. The caller must
  // release it within kWaitMax. Errors: kOverloaded, and those of put().
  Task<Status> acquire(TimePoint deadline);
  void release();
  // Ends the claims that crashes have left, which would look new after every restart.
  Task<void> clean_up();

 private:
  bool has_expired(const std::string& node) const;
  bool has_rival() const;
  Task<Status> try_claim(TimePoint deadline);
  Task<void> withdraw();

  Runtime runtime_;
  Scope& scope_;
  ControlTables& tables_;
  const std::string self_;
  const TimePoint started_;
  std::map<std::string, TimePoint> received_;  // of each node's claim, unless it was read from disk
  bool is_claiming_ = false;
};

}  // namespace covey
