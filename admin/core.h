// What the admin calls that need the store share, those of features too.
#pragma once

#include "admin/health_watch.h"
#include "admin/registry.h"
#include "admin/user_names.h"
#include "base/core/node_names.h"
#include "config/config.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/users/accounts.h"

namespace covey {

// What it refers to outlives the registry's use of it.
struct AdminCore {
  const Clock& clock;
  const Config& config;  // a reload changes it
  const Topology& topology;
  const HealthWatch& health;
  UserNames& names;
  Accounts& accounts;
  Buckets& buckets;
  // Until when an answer waits for other nodes.
  TimePoint soon() const { return clock.after(std::chrono::seconds(5)); }
};

// Errors: kNotImplemented (a node runs a release that does not know `feature`).
inline Status check_level(const Topology& topology, uint32_t level, const std::string& feature) {
  if (const auto layout = topology.layout(); layout && layout->level >= level) return {};
  return fail(ErrorCode::kNotImplemented,
              "some nodes are running a release that does not support " + feature +
                  "; upgrade them, then wait 10 minutes");
}

inline Error of_bucket(const std::string& bucket, const Error& error) {
  const std::string what(error.message.empty() ? error_name(error.code) : error.message);
  return {error.code, "bucket " + bucket + ": " + what};
}

// node_name() knows only what gossip has told, which is nothing on a single box.
inline std::string member_name(const Topology& topology, const NodeId& node) {
  const auto layout = topology.layout();
  const Member* member = layout->current.find(node);
  return member ? member->name : node_name(node);
}

// What buckets hold now; where nobody can tell, what they held last, or null.
inline Task<SizesRef> known_sizes(SizeBook& sizes, TimePoint deadline) {
  auto fresh = co_await sizes.fresh(deadline);
  co_return fresh ? *fresh : sizes.latest();
}

}  // namespace covey
