// Invitations: lets new boxes into the cluster. `covey invite` makes a token; a box that shows one
// is given the cluster's secret and a name (peer/identity/invitation.h).
#pragma once

#include <set>
#include <string>

#include "base/async/runtime.h"
#include "cluster/layout/cluster.h"
#include "cluster/members/gossip_thread.h"
#include "cluster/members/known_nodes.h"
#include "config/config.h"
#include "peer/identity/invitation.h"
#include "peer/identity/names.h"
#include "proto/peers.h"

namespace covey {

class Invitations {
 public:
  struct Deps {
    Runtime runtime;
    Scope& scope;               // joined before anything here goes
    const SecretRing& secrets;  // in use
    const OwnMeta& own_meta;
    KnownNodes& known;
    Cluster& cluster;
    Peers& peers;
    GossipThread& gossip;
    RelayPort& port;
    TimePoint started;                   // of this node
    std::vector<SettingValue> settings;  // that a new node inherits
  };
  // Everything outlives it.
  explicit Invitations(Deps deps) : deps_(std::move(deps)), names_(kHeirWaits) {}

  // A token. Errors: kUnavailable (no cluster yet, or its secret is being rotated), as
  // OwnMeta::places().
  Result<std::string> invite(std::chrono::seconds valid) const;
  // Dials a box that cannot dial this node, until it has used an invitation, for at most `valid`
  // and an hour. Errors: kInvalid, kNotFound, kUnavailable, kOverloaded.
  Task<Status> visit(std::string box, std::chrono::seconds valid);
  // Answers a datagram that is not sealed gossip: from a box with a token, or from one that only
  // asks whether it has the right secret.
  void answer(const Address& from, const std::string& datagram);
  // A name for a new box. The first live member gives out all.
  GivenName give_name(const NameRequest& wish);

 private:
  Task<void> keep_visiting(std::vector<Address> box, TimePoint until);
  Task<void> welcome(Address from, Guest guest);
  Task<Result<GivenName>> find_name(NameRequest wish);

  Deps deps_;
  Names names_;
  std::set<Address> visited_;
  size_t welcoming_ = 0;  // guests
};

}  // namespace covey
