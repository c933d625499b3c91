// What `covey join` does with a box on which a node has been set up before. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "peer/identity/identity.h"
#include "proto/admin.api.h"

namespace covey {

// What stands on a box.
struct Box {
  NodeId node;                          // zero: no node has run here
  std::optional<ClusterId> cluster;     // nullopt: it has not met one
  std::vector<std::string> others;      // the other members of that
  std::vector<std::string> buckets;     // of which this box has a copy
  bool alone = false;                   // LayoutState::has_only()
  std::vector<std::string> seeds = {};  // as in its welcomes; empty: the node is stopped
};
api::Box to_api(const Box& box);
Box box_from(const api::Box& told);

enum class JoinWay {
  kFresh,   // there is nothing to be lost
  kBack,    // it is of that cluster: it keeps its data and its id
  kDiscard  // it is a cluster of its own, or a clone, without a bucket: that is thrown away
};
// REQUIRES: the invitation is from another process.
// Errors: kConflict (there is something to be lost: says what to do).
Result<JoinWay> way_to_join(const Box& box, const ClusterId& cluster);

// The settings of a role, as an operator has given them. Empty ones stay as they are.
struct RoleSettings {
  std::string role, cache_dir, cache_size;
  std::vector<std::pair<std::string, std::string>> values() const;  // for with_settings()
};

// What an invitation brought and the operator wants.
struct Joining {
  ClusterSecret secret;
  ClusterId cluster;
  // Settings. Empty name, zone and advertise stay as they are.
  std::string name, zone;
  std::vector<std::string> advertise, seeds;
  bool accepted = false;  // the operator agrees that the box's own cluster goes
  RoleSettings role = {};
  std::string settings = {};  // as in Welcome; those that covey.toml sets stay as they are
};
api::JoinRequest to_api(const Joining& joining);
// Errors: kInvalid.
Result<Joining> joining_from(const api::JoinRequest& request);

}  // namespace covey
