#include "store/crypt/cluster_sealer.h"

#include <sodium.h>

#include "base/core/check.h"
#include "store/crypt/sealed_text.h"
#include "store/crypt/unsigned_bytes.h"

namespace covey {

void ClusterSealer::use_secrets(const std::vector<std::string>& cluster_secrets) {
  CHECK(!cluster_secrets.empty());
  keys_.clear();
  for (const std::string& secret : cluster_secrets) {
    CHECK(!secret.empty());
    auto& key = keys_.emplace_back();
    CHECK(crypto_generichash(key.data(), key.size(), unsigned_bytes(secret), secret.size(),
                             unsigned_bytes(purpose_), purpose_.size()) == 0);
  }
}

std::string ClusterSealer::seal(std::string_view plain, std::string_view name) const {
  CHECK(!keys_.empty());
  std::string nonce(kSealingNonceBytes, '\0');
  randombytes_buf(nonce.data(), nonce.size());
  return seal_text(plain, name, keys_.front(), std::move(nonce));
}

std::string ClusterSealer::fingerprint(std::string_view plain) const {
  std::array<unsigned char, crypto_auth_BYTES> tag{};
  CHECK(crypto_auth(tag.data(), unsigned_bytes(plain), plain.size(), keys_.front().data()) == 0);
  return {tag.begin(), tag.end()};
}

std::optional<ClusterSealer::Opened> ClusterSealer::open(std::string_view sealed,
                                                         std::string_view name) const {
  bool under_other = false;
  for (const auto& key : keys_) {
    if (auto plain = open_text(sealed, name, key)) return Opened{std::move(*plain), under_other};
    under_other = true;
  }
  return std::nullopt;
}

}  // namespace covey
