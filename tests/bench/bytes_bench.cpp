// Runs each routine that touches every byte of a body over 1 MiB, between two lines on standard
// error. tests/bench/arm-instructions counts the instructions between those lines.
#include <fmt/format.h>
#include <sodium.h>

#include <functional>
#include <vector>

#include "base/core/check.h"
#include "s3gw/auth/lane_digest.h"
#include "store/block/stripes.h"
#include "store/crypt/body_cipher.h"
#include "store/crypt/unsigned_bytes.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

void measure(std::string_view name, const std::function<void()>& routine) {
  routine();  // libraries select their code in the first call
  fmt::print(stderr, "begin {}\n", name);
  routine();
  fmt::print(stderr, "end\n");
}

void measure_ciphers(const std::string& body) {
  const DataKey key{};
  for (const CipherKind kind : {CipherKind::kXChaCha20Poly1305, CipherKind::kAes256Gcm}) {
    const BodyCipher cipher(kind, key);
    Blob sealed;
    measure(fmt::format("encrypt, {}", cipher_name(kind)), [&] { sealed = cipher.seal(body, 0); });
    measure(fmt::format("decrypt, {}", cipher_name(kind)),
            [&] { CHECK(cipher.open(sealed.view(), 0).has_value()); });
  }
  const std::array<unsigned char, crypto_aead_xchacha20poly1305_ietf_NPUBBYTES> nonce{};
  std::vector<unsigned char> sealed(body.size() + kCipherTagBytes), plain(body.size());
  crypto_aead_xchacha20poly1305_ietf_encrypt(sealed.data(), nullptr, unsigned_bytes(body),
                                             body.size(), nullptr, 0, nullptr, nonce.data(),
                                             key.data());
  measure("decrypt, xchacha20-poly1305 of libsodium", [&] {
    CHECK(crypto_aead_xchacha20poly1305_ietf_decrypt(plain.data(), nullptr, nullptr, sealed.data(),
                                                     sealed.size(), nullptr, 0, nonce.data(),
                                                     key.data()) == 0);
  });
}

void measure_checksums(const std::string& body) {
  for (const auto& named :
       {std::pair{"CRC32", DigestKind::kCrc32}, std::pair{"CRC32C", DigestKind::kCrc32c},
        std::pair{"CRC64NVME", DigestKind::kCrc64Nvme}, std::pair{"SHA-1", DigestKind::kSha1},
        std::pair{"SHA-256", DigestKind::kSha256}})
    measure(named.first, [&] { digest(named.second, body); });
  for (const size_t uploads : {1, 4}) {
    measure(fmt::format("MD5, {} at once", uploads), [&] {
      std::vector<LaneDigest> digests(uploads, LaneDigest(md5_lanes()));
      std::vector<LaneDigest::Input> inputs;
      inputs.reserve(uploads);
      for (LaneDigest& one : digests)
        inputs.push_back({&one, std::string_view(body).substr(0, body.size() / uploads)});
      LaneDigest::update_together(inputs, body.size());
      CHECK(inputs.front().bytes.empty());
    });
  }
}

void measure_parity(const std::string& body) {
  for (const ErasureCode code : kErasureCodes) {
    const uint8_t width = data_columns(code);
    const Stripe stripe = Stripe::of_data(BlockId{}, code, width);
    std::map<BlockId, Blob> blocks;
    for (const BlockId& id : stripe.data())
      blocks[id] = Blob::own(body.substr(0, body.size() / width));
    measure(fmt::format("parity, {}+{}", width, all_columns(code) - width), [&] {
      for (const BlockId& id : stripe.blocks())
        if (is_parity(id)) CHECK(compute_block(id, blocks).has_value());
    });
  }
}

}  // namespace
}  // namespace covey

int main() {
  if (sodium_init() < 0) return 1;
  const std::string body(covey::kMiB, 'x');
  covey::measure_ciphers(body);
  covey::measure_checksums(body);
  covey::measure_parity(body);
}
