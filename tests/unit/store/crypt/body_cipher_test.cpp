#include "store/crypt/body_cipher.h"

#include <sodium.h>

#include <numeric>
#include <random>

#include "store/crypt/chunk_cipher.h"
#include "store/crypt/ipsec_gcm.h"
#include "store/crypt/unsigned_bytes.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr CipherKind kKinds[] = {CipherKind::kAes256Gcm, CipherKind::kXChaCha20Poly1305};

DataKey key_of(unsigned char byte) {
  DataKey key;
  key.fill(byte);
  return key;
}

std::string plain_sample(size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>((i * 2654435761u) >> 13);
  return bytes;
}

}  // namespace

TEST_CASE("what is sealed opens again, whatever its length") {
  REQUIRE(sodium_init() >= 0);
  for (CipherKind kind : kKinds) {
    for (size_t size : {0, 1, 65519, 65520, 65521, 1 << 20}) {
      CAPTURE(cipher_name(kind));
      CAPTURE(size);
      BodyCipher cipher(kind, key_of(7));
      Blob sealed = cipher.seal(plain_sample(size), 3);
      EXPECT(sealed.size() == sealed_bytes(size));
      auto plain = cipher.open(sealed.view(), 3);
      REQUIRE(plain.has_value());
      EXPECT(plain->view() == plain_sample(size));
    }
  }
}

TEST_CASE("a range needs no more than its chunks") {
  const size_t size = 300'000;
  const std::string bytes = plain_sample(size);
  BodyCipher cipher(fastest_cipher(), key_of(1));
  Blob sealed = cipher.seal(bytes, 16);
  for (auto [offset, length] : {std::pair<size_t, size_t>{0, 1},
                                {65519, 2},
                                {65520, 65520},
                                {299'999, 1},
                                {0, size},
                                {70'000, 200'000}}) {
    CAPTURE(offset);
    SealedRange range = sealed_range(offset, length, size);
    EXPECT(range.size <= sealed_bytes(length + 2 * kCipherChunkBytes));
    REQUIRE(range.offset + range.size <= sealed.size());
    auto plain = cipher.open(sealed.slice(range.offset, range.size).view(), 16 + range.first);
    REQUIRE(plain.has_value());
    EXPECT(plain->slice(range.skip, length).view() == bytes.substr(offset, length));
  }
}

// Flipped bits; chunks of another place, of another body, of an older version of the same one.
TEST_CASE("changed and misplaced chunks do not open") {
  constexpr int kTries = 100'000;
  constexpr size_t kBodies = 8, kChunks = 4, kLast = 100;
  std::mt19937 rng(5);
  auto below = [&rng](size_t bound) { return rng() % bound; };
  for (CipherKind kind : kKinds) {
    std::vector<BodyCipher> ciphers;
    std::vector<std::string> bodies;
    for (size_t i = 0; i < kBodies; ++i) {
      ciphers.emplace_back(kind, key_of(static_cast<unsigned char>(i)));
      bodies.emplace_back(ciphers[i].seal(plain_sample(3 * kCipherChunkBytes + kLast), 0).view());
    }
    auto chunk = [&](size_t body, size_t number) {
      constexpr size_t kStep = kCipherChunkBytes + kCipherTagBytes;
      return std::string_view(bodies[body]).substr(number * kStep, kStep);
    };
    int opened = 0;
    for (int i = 0; i < kTries / 2; ++i) {
      size_t body = below(kBodies), number = below(kChunks);
      if (below(4) == 0) number = kChunks - 1;
      size_t from = below(2) ? body : below(kBodies), place = below(kChunks);
      // Mostly the short chunk, so that the test is quick.
      std::string one(chunk(from, below(50) == 0 ? place : kChunks - 1));
      const bool same = from == body && number == kChunks - 1 && one.size() == kLast + 16;
      if (same || below(3) == 0) one[below(one.size())] ^= static_cast<char>(1 << below(8));
      if (from == body && one == chunk(body, number)) continue;
      opened += ciphers[body].open(one, number).has_value();
    }
    EXPECT(opened == 0);
  }
}

TEST_CASE("what is cut off is refused before it is opened") {
  BodyCipher cipher(CipherKind::kAes256Gcm, key_of(1));
  Blob sealed = cipher.seal(plain_sample(70'000), 0);
  for (size_t size : {1, 15, 16, 65535, 65537, 65552, 70'031}) {
    CAPTURE(size);
    EXPECT_FALSE(cipher.open(sealed.slice(0, size).view(), 0).has_value());
  }
}

TEST_CASE(
    "the fastest AES-GCM of this processor seals as OpenSSL does, and opens what that seals") {
  const BodyCipher cipher(CipherKind::kAes256Gcm, key_of(9));
  const auto openssl = openssl_gcm(key_of(9), true);
  for (size_t size : {1, 15, 16, 17, 255, 256, 767, 768, 769, 4096, 65519, 65520}) {
    CAPTURE(size);
    const uint64_t chunk = 0x0102030405ULL * size;
    std::string theirs(sealed_bytes(size), '\0');
    openssl->seal(plain_sample(size), chunk, reinterpret_cast<unsigned char*>(theirs.data()));
    EXPECT(cipher.seal(plain_sample(size), chunk).view() == theirs);
    EXPECT(cipher.open(theirs, chunk).value_or(Blob()).view() == plain_sample(size));
    theirs.back() ^= 1;
    EXPECT(cipher.open(theirs, chunk).is(ErrorCode::kCorrupt));
  }
}

TEST_CASE("every variant of AES-GCM that this processor can run yields OpenSSL's bytes") {
  const auto openssl = openssl_gcm(key_of(9), true);
  const auto bytes_of = [](std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
  };
  for (const IpsecGcm& variant : ipsec_gcm_variants()) {
    const auto cipher = variant.with_key(key_of(9));
    for (size_t size = 1; size <= kCipherChunkBytes; size += size < 2000 ? 1 : 1985) {
      INFO(variant.instructions, ", ", size, " bytes");
      const std::string plain = plain_sample(size);
      std::string theirs(sealed_bytes(size), '\0'), ours = theirs, opened(size, '\0');
      openssl->seal(plain, size, bytes_of(theirs));
      cipher->seal(plain, size, bytes_of(ours));
      REQUIRE(ours == theirs);
      REQUIRE(cipher->open(theirs, size, bytes_of(opened)));
      REQUIRE(opened == plain);
      theirs[size / 2] ^= 1;
      REQUIRE_FALSE(cipher->open(theirs, size, bytes_of(opened)));
    }
  }
}

TEST_CASE("XChaCha20-Poly1305 yields the bytes of libsodium, with which 1.1.0 encrypted") {
  REQUIRE(sodium_init() >= 0);
  DataKey key;
  std::iota(key.begin(), key.end(), 1);
  const BodyCipher cipher(CipherKind::kXChaCha20Poly1305, key);
  for (const size_t size : {1, 15, 16, 17, 63, 64, 65, 191, 192, 255, 256, 511, 512, 513, 65520}) {
    CAPTURE(size);
    const uint64_t chunk = 0x0102030405060708ULL * size;
    std::array<unsigned char, crypto_aead_xchacha20poly1305_ietf_NPUBBYTES> nonce{};
    for (size_t i = 0; i < 8; ++i) nonce[23 - i] = static_cast<unsigned char>(chunk >> 8 * i);
    const std::string plain = plain_sample(size);
    std::string reference(sealed_bytes(size), '\0');
    crypto_aead_xchacha20poly1305_ietf_encrypt(reinterpret_cast<unsigned char*>(reference.data()),
                                               nullptr, unsigned_bytes(plain), size, nullptr, 0,
                                               nullptr, nonce.data(), key.data());
    EXPECT(cipher.seal(plain, chunk).view() == reference);
    EXPECT(cipher.open(reference, chunk).value_or(Blob()).view() == plain);
  }
}
