// How a gateway gets the cluster's secret after a rotation that it has missed. It has no connection
// then, so it asks by a datagram. The answer is sealed between the two nodes' own keys, which are
// their ids: only that gateway can read it, and it knows which member has sent it.
//
//   request: 'G' | gateway's id | id of its secret | challenge 16 | zeros, to the answer's size
//   answer:  'H' | member's id | nonce 24 | crypto_box(challenge | secret)
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "peer/identity/identity.h"

namespace covey {

struct GatewayRequest {
  NodeId gateway;
  std::string secret_id;  // of the secret that it has
  std::string challenge;  // so that an old answer cannot be played again
};
GatewayRequest new_gateway_request(const NodeId& gateway, const ClusterSecret& its_secret);
std::string encode(const GatewayRequest& request);
std::optional<GatewayRequest> read_gateway_request(std::string_view datagram);

// Empty: the gateway's id is no key.
std::string grant_secret(const NodeIdentity& member, const GatewayRequest& request,
                         const ClusterSecret& secret);

struct GrantedSecret {
  NodeId member;
  ClusterSecret secret;
};
// nullopt: the datagram is no answer to this request.
std::optional<GrantedSecret> read_granted_secret(const NodeIdentity& gateway,
                                                 const GatewayRequest& request,
                                                 std::string_view datagram);

}  // namespace covey
