// SecretInquiry: finds out whether this node, or another, has an outdated cluster secret
// (cluster/secrets/secret_doubt.h). A node that hears nobody asks the addresses it knows, and the
// others answer.
#pragma once

#include <string>
#include <vector>

#include "cluster/layout/cluster.h"
#include "cluster/members/gossip_thread.h"
#include "cluster/members/known_nodes.h"
#include "cluster/secrets/secret_doubt.h"
#include "peer/identity/secrets.h"

namespace covey {

class SecretInquiry {
 public:
  // Everything outlives it. `secrets`: those in use.
  SecretInquiry(const SecretRing& secrets, Clock& clock, GossipThread& gossip,
                const KnownNodes& known, const Cluster& cluster)
      : secrets_(secrets), clock_(clock), gossip_(gossip), known_(known), cluster_(cluster) {}

  // Asks if this node hears nobody. Call it every few seconds.
  void ask();
  // Takes a datagram that is not sealed gossip. True: it answered ask(). A question is remembered,
  // and its answer left to Invitations.
  bool hear(const Address& from, const std::string& datagram);
  // `node`: this node's name.
  std::vector<Problem> problems(const std::string& node) const;

 private:
  void asked_by(const Address& from);

  const SecretRing& secrets_;
  Clock& clock_;
  GossipThread& gossip_;
  const KnownNodes& known_;
  const Cluster& cluster_;
  SecretDoubt doubt_;
};

}  // namespace covey
