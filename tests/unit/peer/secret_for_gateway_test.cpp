#include "peer/identity/secret_for_gateway.h"

#include <cstddef>
#include <string>

#include "peer/identity/identity.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("only the gateway that has asked reads the secret, and it knows who sent it") {
  const NodeIdentity gateway = new_identity();
  const NodeIdentity member = new_identity();
  const NodeIdentity stranger = new_identity();
  const ClusterSecret secret = ClusterSecret::random();
  const GatewayRequest request = new_gateway_request(gateway.id, ClusterSecret::random());
  const std::string answer = grant_secret(
      member, read_gateway_request(encode(request)).value_or(GatewayRequest()), secret);
  EXPECT(answer.size() <= encode(request).size());

  const auto granted = read_granted_secret(gateway, request, answer);
  EXPECT((granted && granted->member == member.id && granted->secret.bytes == secret.bytes));
  EXPECT_FALSE(read_granted_secret(stranger, request, answer));
  EXPECT_FALSE(read_granted_secret(gateway, new_gateway_request(gateway.id, secret), answer));
  EXPECT_FALSE(read_granted_secret(gateway, request,
                                   grant_secret({member.id, stranger.seed}, request, secret)));
  for (size_t at = 0; at < answer.size(); ++at) {
    std::string changed = answer;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(read_granted_secret(gateway, request, changed));
    EXPECT_FALSE(read_gateway_request(encode(request).substr(0, at)));
  }
}
