// Cluster-wide row locks for ControlTables::replace. A node writes a claim to a majority and then
// reads a majority, so of two concurrent claimants at least one sees the other and withdraws.
// Each node lists all of its claims in one ordinary control row, which earlier releases also
// replicate. A row per claim would leave a tombstone for every row that was ever locked.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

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

  static constexpr const char* kClaimsTable = "lock-claims";

  // `tables` outlives it, and `scope` is joined before it is destroyed.
  ControlLock(Runtime runtime, Scope& scope, ControlTables& tables, const NodeId& self);

  // Names have a fixed length. Rows whose names collide merely share a lock.
  static std::string name_of(std::string_view table, std::string_view key);

  // On success, this node has every row that earlier holders had acknowledged. The caller must
  // release it within kWaitMax. Errors: kOverloaded, and those of put().
  Task<Status> acquire(std::string name, TimePoint deadline);
  void release(const std::string& name);
  // Whether other nodes may still lack the row that records a release.
  bool is_withdrawing() const { return withdrawals_ > 0; }
  // On success, every later holder of a lock has seen this node's clock, and so stamps its rows
  // above those that were stamped here before the call. Errors: as put().
  Task<Status> publish_claims(TimePoint deadline);
  // Ends the claims that crashes have left, which would look new after every restart.
  Task<void> clean_up();

 private:
  bool has_expired(const std::string& node) const;
  bool has_rival(const std::string& name) const;
  Task<Status> try_claim(std::string name, TimePoint deadline);
  Task<void> withdraw();

  Runtime runtime_;
  Scope& scope_;
  ControlTables& tables_;
  const std::string self_;
  const TimePoint started_;
  std::map<std::string, TimePoint> received_;  // of each node's row, unless it was read from disk
  std::set<std::string> claims_;
  size_t withdrawals_ = 0;
};

}  // namespace covey
