// MD5 (RFC 1321) of one body, or of several side by side. Each step of MD5 waits for the one before
// it, so one body leaves most of a processor idle. Bodies in the lanes of a vector fill it.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

inline constexpr size_t kMd5BlockBytes = 64;
inline constexpr size_t kMd5LanesMax = 16;

// One body in a kernel: its four words, and its next blocks.
struct Md5Lane {
  uint32_t* words = nullptr;
  const char* bytes = nullptr;
};

// Hashes `blocks` blocks in each of exactly `lanes` lanes.
struct Md5Kernel {
  const char* name;
  size_t lanes;
  void (*run)(const Md5Lane* lanes, size_t blocks);
};
// All that this processor can run. The first with enough lanes is the fastest for so many bodies.
const std::vector<Md5Kernel>& md5_kernels();

class Md5 {
 public:
  void update(std::string_view bytes);
  // The raw digest; the digest then starts again.
  std::string finish();

  // A digest, and the bytes that it still has to take in.
  struct Input {
    Md5* digest = nullptr;
    std::string_view bytes;
  };
  // Takes in the same number of blocks of each input, at most `bytes_max`, and cuts them off the
  // inputs. An input with less than a block left is taken in whole.
  // REQUIRES: at most kMd5LanesMax inputs, each with a digest of its own.
  static void update_together(std::span<Input> inputs, size_t bytes_max);

 private:
  std::string_view complete_block(std::string_view bytes);

  std::array<uint32_t, 4> words_{0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
  std::array<char, kMd5BlockBytes> begun_{};  // the first `size_ % kMd5BlockBytes` count
  uint64_t size_ = 0;
};

}  // namespace covey
