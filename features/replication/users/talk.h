// What both ends need to talk about users: a node's parts, the seal, and the table "homes".
//
// Each time the primary asks for a turn, then reads its rows, and brings all of them with that
// turn. The other side takes a turn once. So a request that is replayed or comes late changes
// nothing, and no clock is needed.
#pragma once

#include <string>

#include "base/async/runtime.h"
#include "features/replication/core/link_table.h"
#include "gossip/ring/topology.h"
#include "proto/link.pb.h"
#include "store/crypt/cluster_sealer.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/users/accounts.h"

namespace covey {

// Everything outlives those who get it.
struct UserSyncDeps {
  Runtime runtime;
  const Topology& topology;
  Accounts& accounts;
  Buckets& buckets;
  LinkTable& links;
  ControlTables& tables = accounts.tables();
  Users& users = accounts.users();
  EncryptionKeys& encryption = accounts.encryption();

  // The deadline of one step in this cluster.
  TimePoint soon() const { return runtime.clock.after(std::chrono::seconds(4)); }
};

// "turn/PRIMARY": the turn that the next rows of that primary need.
// "to/LINK": this cluster is the primary of another one over that link; led_cluster() is its value.
inline constexpr const char* kPrimariesTable = "homes";
// With the address, since the name of a link can be used again for another cluster.
inline std::string led_cluster(const rows::LinkRow& link, const std::string& cluster) {
  return cluster + " " + link.address();
}

// A call is sealed under this name, and its answer under the call's nonce behind the second.
inline constexpr const char *kUserSyncCallName = "call", *kUserSyncAnswerName = "answer ";
// REQUIRES: the secret is not empty.
inline ClusterSealer user_sync_sealer(const std::string& link_secret) {
  ClusterSealer sealer("covey link users 1");
  sealer.use_secrets({link_secret});
  return sealer;
}

}  // namespace covey
