// Running digests of a body: MD5 and SHA by OpenSSL, CRCs by ISA-L and base/core/crc64nvme.h, XXH
// by libxxhash.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace covey {

enum class DigestKind {
  kMd5,
  kSha1,
  kSha256,
  kSha512,
  kCrc32,
  kCrc32c,
  kCrc64Nvme,
  kXxh64,
  kXxh3,    // 64 bits
  kXxh128,  // 128 bits of XXH3
};

// Slower than the network: worth a thread of its own beside another such one.
constexpr bool is_slow(DigestKind kind) {
  return kind == DigestKind::kMd5 || kind == DigestKind::kSha1 || kind == DigestKind::kSha256 ||
         kind == DigestKind::kSha512;
}

class Digest {
 public:
  explicit Digest(DigestKind kind);
  ~Digest();
  Digest(Digest&&) noexcept;
  Digest& operator=(Digest&&) noexcept;

  void update(std::string_view bytes);
  // The raw digest (numbers big-endian); the digest then starts again.
  std::string finish();

  struct State;  // one per library

 private:
  std::unique_ptr<State> state_;
};

// The raw digest of `bytes`.
std::string digest(DigestKind kind, std::string_view bytes);

std::string base64_encode(std::string_view bytes);
// nullopt unless it is padded base64 of exactly `want` bytes.
std::optional<std::string> base64_decode(std::string_view text, size_t want);

}  // namespace covey
