#include "peer/identity/secret_for_gateway.h"

#include <sodium.h>

#include <algorithm>
#include <array>

#include "base/core/codec.h"
#include "peer/identity/secrets.h"

namespace covey {
namespace {

constexpr char kSecretRequestMark = 'G', kSecretGrantMark = 'H';
constexpr size_t kGatewayChallengeBytes = 16;
constexpr size_t kGrantPlainBytes = kGatewayChallengeBytes + sizeof(ClusterSecret::bytes);
constexpr size_t kGrantBytes =
    1 + NodeId::kSize + crypto_box_NONCEBYTES + crypto_box_MACBYTES + kGrantPlainBytes;

// The key that two nodes share, from one's seed and the other's id.
class PairKey {
 public:
  PairKey(const NodeIdentity& self, const NodeId& other) {
    std::array<uint8_t, crypto_sign_PUBLICKEYBYTES> own_id{};
    std::array<uint8_t, crypto_sign_SECRETKEYBYTES> signing{};
    std::array<uint8_t, crypto_box_SECRETKEYBYTES> own{};
    std::array<uint8_t, crypto_box_PUBLICKEYBYTES> theirs{};
    crypto_sign_seed_keypair(own_id.data(), signing.data(), self.seed.data());
    good_ = crypto_sign_ed25519_sk_to_curve25519(own.data(), signing.data()) == 0 &&
            crypto_sign_ed25519_pk_to_curve25519(theirs.data(), other.bytes.data()) == 0 &&
            crypto_box_beforenm(key_.data(), theirs.data(), own.data()) == 0;
    sodium_memzero(signing.data(), signing.size());
    sodium_memzero(own.data(), own.size());
  }
  PairKey(const PairKey&) = delete;
  PairKey& operator=(const PairKey&) = delete;
  ~PairKey() { sodium_memzero(key_.data(), key_.size()); }

  // nullptr: the id is no key.
  const uint8_t* get() const { return good_ ? key_.data() : nullptr; }

 private:
  std::array<uint8_t, crypto_box_BEFORENMBYTES> key_{};
  bool good_ = false;
};

}  // namespace

GatewayRequest new_gateway_request(const NodeId& gateway, const ClusterSecret& its_secret) {
  GatewayRequest request{gateway, secret_id(its_secret), std::string(kGatewayChallengeBytes, '\0')};
  randombytes_buf(request.challenge.data(), request.challenge.size());
  return request;
}

// As long as the answer, so that nobody can use a node to multiply traffic.
std::string encode(const GatewayRequest& request) {
  std::string datagram(1, kSecretRequestMark);
  datagram.append(request.gateway.view()).append(request.secret_id).append(request.challenge);
  datagram.resize(kGrantBytes);
  return datagram;
}

std::optional<GatewayRequest> read_gateway_request(std::string_view datagram) {
  if (datagram.size() != kGrantBytes || datagram[0] != kSecretRequestMark) return std::nullopt;
  Reader r(datagram.substr(1));
  return GatewayRequest{NodeId::from_bytes(r.raw(NodeId::kSize)).value_or(NodeId()),
                        std::string(r.raw(kSecretIdBytes)),
                        std::string(r.raw(kGatewayChallengeBytes))};
}

std::string grant_secret(const NodeIdentity& member, const GatewayRequest& request,
                         const ClusterSecret& secret) {
  const PairKey key(member, request.gateway);
  if (key.get() == nullptr) return {};
  std::array<uint8_t, kGrantBytes> out{kSecretGrantMark};
  uint8_t* const nonce = std::ranges::copy(member.id.bytes, out.data() + 1).out;
  uint8_t* const box = nonce + crypto_box_NONCEBYTES;
  randombytes_buf(nonce, crypto_box_NONCEBYTES);
  std::ranges::copy(secret.bytes, std::ranges::copy(request.challenge, box).out);
  crypto_box_easy_afternm(box, box, kGrantPlainBytes, nonce, key.get());
  return {out.begin(), out.end()};
}

std::optional<GrantedSecret> read_granted_secret(const NodeIdentity& gateway,
                                                 const GatewayRequest& request,
                                                 std::string_view datagram) {
  if (datagram.size() != kGrantBytes || datagram[0] != kSecretGrantMark) return std::nullopt;
  GrantedSecret granted;
  granted.member = NodeId::from_bytes(datagram.substr(1, NodeId::kSize)).value_or(NodeId());
  const PairKey key(gateway, granted.member);
  const auto* nonce = reinterpret_cast<const uint8_t*>(datagram.data()) + 1 + NodeId::kSize;
  std::array<uint8_t, kGrantPlainBytes> plain{};
  const auto secret = plain.begin() + kGatewayChallengeBytes;
  if (key.get() == nullptr ||
      crypto_box_open_easy_afternm(plain.data(), nonce + crypto_box_NONCEBYTES,
                                   crypto_box_MACBYTES + kGrantPlainBytes, nonce, key.get()) != 0 ||
      request.challenge != std::string(plain.begin(), secret))
    return std::nullopt;
  std::copy(secret, plain.end(), granted.secret.bytes.begin());
  return granted;
}

}  // namespace covey
