// The keys of a data connection, and the sealing of its frames.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

struct evp_cipher_ctx_st;

namespace covey {

inline constexpr size_t kFrameTagBytes = 16;
using FrameKey = std::array<unsigned char, 32>;

// What the callee tells the caller through mutual TLS. It is good for one connection.
struct DataGrant {
  std::string ticket;
  bool aes = false;  // else ChaCha20-Poly1305
  FrameKey requests{}, replies{};

  static DataGrant random(bool aes);
  std::string encode() const;
  static std::optional<DataGrant> decode(std::string_view bytes);
};

// One direction of one connection. It counts the frames, and the count is the nonce. `sizes` and
// `body` are authenticated. `entry` is also encrypted, in place, and ends with the tag.
class FrameCipher {
 public:
  FrameCipher(bool aes, const FrameKey& key);

  void seal(std::string_view sizes, std::string_view body, std::span<char> entry);
  // False: this is not the frame that the other end sealed next. `entry` is garbage then.
  bool open(std::string_view sizes, std::string_view body, std::span<char> entry);

 private:
  bool run(bool sealing, std::string_view sizes, std::string_view body, std::span<char> entry);

  std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)> context_;
  uint64_t frames_ = 0;
};

}  // namespace covey
