// GrpcPeers: proto/peers.h over gRPC with mutual TLS. Loop thread only.
#pragma once

#include <memory>
#include <optional>

#include "base/async/net.h"
#include "base/async/runtime.h"
#include "gossip/swim/connections.h"
#include "peer/grpc/route.h"
#include "peer/identity/secrets.h"
#include "peer/relay/relay_port.h"
#include "proto/peers.h"
#include "proto/protocol.h"

namespace covey {

// Requests of one peer that this node answers at the same time; more are refused with kOverloaded.
inline constexpr size_t kPeerRequestsMax = 4096;
// Requests with bodies, of all peers together.
inline constexpr size_t kBulkRequestsMax = 64;

// How long a connection with new certificates is waited for, and how long the calls of the old one.
inline constexpr Duration kRenewedWithin = std::chrono::seconds(5);
inline constexpr Duration kRenewedDrain = std::chrono::seconds(15);

struct PeersOptions {
  UvLoop& loop;
  NodeIdentity identity;
  SecretRing secrets;
  Address listen;                     // port 0: any
  uint32_t protocol = kPeerProtocol;  // tests have others
  // Takes tunnels and gossip over TCP. Without it, nodes that cannot be dialled need another relay.
  std::optional<Address> relay_listen = {};
  bool data_connections = true;                     // false: sealed bodies take TLS, too
  bool has_aes = false;                             // instructions
  std::function<void(NodeId)> on_path_change = {};  // a connection has come or gone
};

class GrpcPeers : public Peers {
 public:
  // The numeric addresses at which a node may be reached, the usual one first.
  virtual void set_addresses(NodeId node, std::vector<Address> addresses) = 0;
  // Keeps dialling the node for a while, as a call does.
  virtual void want(NodeId node) = 0;
  virtual PeerPath path(NodeId node) const = 0;
  virtual GossipConnections& gossip() = 0;
  virtual RelayPort& relay_port() = 0;
  // Of the bodies that this node's calls have moved over data connections.
  virtual uint64_t data_bytes() const = 0;
  // Listens and answers. REQUIRES: every handler has been registered. Errors: kUnavailable (the
  // port is taken), kIo (OpenSSL).
  virtual Status start() = 0;
  virtual uint16_t port() const = 0;
  // Takes these secrets from now on, without losing a call: connections are made anew beside the
  // old ones, which end when their calls have, after kRenewedDrain at the latest. Errors: kIo
  // (OpenSSL): nothing has changed then.
  virtual Status set_secrets(const SecretRing& secrets) = 0;
  // No connection to another node was made with secrets older than the newest. Waiting for it takes
  // kRenewedWithin and kRenewedDrain at the most, and 10 s for a data connection that just opens.
  virtual bool renewed() const = 0;
  virtual bool connected(NodeId node) const = 0;
  // Ends all calls, waits for the handlers. Call it before destruction.
  virtual Task<void> stop() = 0;
};

std::unique_ptr<GrpcPeers> make_grpc_peers(PeersOptions options);

}  // namespace covey
