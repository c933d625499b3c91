// GatewaySecret: a rotation does not wait for a gateway that is off. When that gateway is back it
// hears nobody, and asks the addresses that it knows. A member gives it the secret if the layout
// still names it (peer/identity/secret_for_gateway.h). Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/gossip_thread.h"
#include "gossip/ring/topology.h"
#include "peer/identity/secret_for_gateway.h"
#include "peer/identity/secrets.h"

namespace covey {

class GatewaySecret {
 public:
  struct Deps {
    const NodeIdentity& identity;
    const SecretRing& secrets;  // those in use
    GossipThread& gossip;
    const Topology& topology;
    std::function<void(const ClusterSecret&)> take;
  };
  // Everything outlives it.
  explicit GatewaySecret(Deps deps) : deps_(std::move(deps)) {}

  // Asks at `seeds`, if this node is a gateway that hears no majority. Call it every few seconds.
  void look(const std::vector<Address>& seeds);
  // Takes a datagram that is not sealed gossip.
  void hear(const Address& from, const std::string& datagram);

 private:
  bool hears_majority() const;

  Deps deps_;
  std::optional<GatewayRequest> asked_;
  size_t opened_ = 0;  // datagrams that have cost a key exchange since look()
};

}  // namespace covey
