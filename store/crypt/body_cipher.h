// Bodies at rest: encrypted in chunks that take 64 KiB with their tags, as the checksums of blocks
// count them, so that a range needs no more than its chunks. The key belongs to one body and a
// chunk's number in it is the nonce: a chunk that was changed, or that stands at another place or
// in another body, does not open. Source: Hoang, Reyhanitabar, Rogaway, Vizar, "Online
// Authenticated-Encryption and its Nonce-Reuse Misuse-Resistance" (CRYPTO 2015). Their mark of the
// last chunk is left out: the length of a body stands in its row (adr/0014-encryption.md).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/blob.h"
#include "base/core/limits.h"
#include "base/core/result.h"

namespace covey {

// The numbers are kept with each body.
enum class CipherKind : uint8_t { kAes256Gcm = 1, kXChaCha20Poly1305 = 2 };
std::optional<CipherKind> cipher_kind(uint32_t number);
std::string_view cipher_name(CipherKind kind);  // "aes-256-gcm"
std::optional<CipherKind> cipher_named(std::string_view name);
// The faster one here: AES where the processor has instructions for it.
CipherKind fastest_cipher();

using DataKey = std::array<unsigned char, 32>;
// 16 bytes that tell nothing of `bytes` to whoever has no key.
std::string keyed_hash(std::string_view bytes, const DataKey& key);

inline constexpr uint64_t kCipherTagBytes = 16;
inline constexpr uint64_t kCipherChunkBytes = 64 * kKiB - kCipherTagBytes;  // of plain bytes
// Plain bytes of a block: whole chunks, and room for 1 MiB, which is what many clients send.
inline constexpr uint64_t kCipherBlockBytes = 17 * kCipherChunkBytes;
static_assert(kCipherBlockBytes >= kBlockBytes);

// The size of `plain` bytes once they are sealed, from the beginning of a chunk on.
constexpr uint64_t sealed_bytes(uint64_t plain) {
  return plain + (plain + kCipherChunkBytes - 1) / kCipherChunkBytes * kCipherTagBytes;
}

class BodyCipher {
 public:
  BodyCipher(CipherKind kind, const DataKey& key, bool is_private = false)
      : kind_(kind), key_(key), is_private_(is_private) {}
  // Nobody without the cluster secret in use can know the key.
  bool is_private() const { return is_private_; }

  // `first`: the number of the first chunk. Every number is sealed once, or with the same bytes.
  Blob seal(std::string_view plain, uint64_t first) const;
  // Whole chunks, of which the last may be the body's or block's short one. Errors: kCorrupt.
  Result<Blob> open(std::string_view sealed, uint64_t first) const;

 private:
  CipherKind kind_;
  DataKey key_;
  bool is_private_;
};

// The chunks of a block that hold some of its bytes.
struct SealedRange {
  uint64_t offset = 0, size = 0;  // of the chunks, in the sealed block
  uint64_t first = 0;             // number of the first one in the block
  uint64_t skip = 0;              // plain bytes before those that are wanted
};
// Of the bytes [offset, offset + size). `block`: the plain size of the block.
// REQUIRES: size > 0, offset + size <= block.
SealedRange sealed_range(uint64_t offset, uint64_t size, uint64_t block);

}  // namespace covey
