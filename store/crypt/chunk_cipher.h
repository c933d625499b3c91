// ChunkCipher: one key over the chunks of a body. body_cipher.h chooses among its kinds.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>

#include "store/crypt/body_cipher.h"

namespace covey {

// The chunk's number, in the last eight bytes.
inline std::array<unsigned char, 12> nonce_of(uint64_t chunk) {
  std::array<unsigned char, 12> nonce{};
  for (size_t i = 0; i < 8; ++i) nonce.rbegin()[i] = static_cast<unsigned char>(chunk >> 8 * i);
  return nonce;
}

class ChunkCipher {
 public:
  virtual ~ChunkCipher() = default;
  // `to` has room for the tag behind the bytes.
  virtual void seal(std::string_view plain, uint64_t chunk, unsigned char* to) = 0;
  virtual bool open(std::string_view sealed, uint64_t chunk, unsigned char* to) = 0;
};

// AES-256-GCM by OpenSSL, for one direction.
std::unique_ptr<ChunkCipher> openssl_gcm(const DataKey& key, bool sealing);

}  // namespace covey
