// ClusterSecrets: hands the cluster's secrets to everything on this node that uses them, and has
// them replaced while the cluster serves (secret_rotation.h).
#pragma once

#include <string>
#include <vector>

#include "admin/registry.h"
#include "cluster/members/gossip_thread.h"
#include "cluster/secrets/gateway_secret.h"
#include "cluster/secrets/invitations.h"
#include "cluster/secrets/secret_rotation.h"
#include "config/config.h"
#include "node/shared_secret.h"
#include "node/storage.h"
#include "peer/grpc/grpc_peers.h"

namespace covey {

class ClusterSecrets {
 public:
  struct Deps {
    const Config& config;
    Runtime runtime;
    const NodeIdentity& identity;
    GrpcPeers& peers;
    GossipThread& gossip;
    const Topology& topology;
    Storage& storage;
    Scope& scope;
    std::string shared_file;  // COVEY_CLUSTER_SECRET; may be empty
    bool was_member = false;  // as for SharedSecret
  };
  // Everything outlives it. `ring`: those in use, changed by this object only. Registers
  // PeerService::kSecrets. REQUIRES: the storage is open.
  ClusterSecrets(Deps deps, SecretRing& ring);

  // A copy of this node's identity for a rebuild of the whole cluster, sealed by the secret in use.
  // On a full disk the node must start all the same: an error is logged.
  void keep_identity() const;

  // As SecretRotation.
  bool under_way() const { return rotation_.under_way(); }
  void in_use_elsewhere(const std::string& raw) { rotation_.in_use_elsewhere(raw); }
  GatewaySecret& for_gateways() { return for_gateways_; }

  void start_jobs(Jobs& jobs);
  void add_to(AdminRegistry& admin, Invitations& invitations);

 private:
  Task<Result<api::Rotation>> rotate(api::RotateRequest request);
  Task<void> catch_up(ClusterSecret secret);
  api::Rotation rotation() const;
  std::vector<Problem> problems() const;
  Status use(const SecretRing& secrets);

  Deps deps_;
  SecretRing& ring_;
  SecretRotation rotation_;
  GatewaySecret for_gateways_;
  std::optional<SharedSecret> shared_;
};

// Whether the keys that this node has stored open with its secret. Errors: kInvalid (they do not,
// and no other node can tell it the right one: says what to do), kCorrupt, kIo.
Status check_secret(const Config& config, Kv& kv, Storage& storage);

}  // namespace covey
