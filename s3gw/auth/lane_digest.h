// MD5 (RFC 1321) or SHA-256 (FIPS 180-4) of one body, or of several side by side. Each step of
// these waits for the one before it, so one body leaves most of a processor idle. Bodies in the
// lanes of a vector fill it.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

inline constexpr size_t kHashBlockBytes = 64;
inline constexpr size_t kHashLanesMax = 16;
using HashWords = std::array<uint32_t, 8>;

// One body in a kernel: its words, and its next blocks.
struct HashLane {
  uint32_t* words = nullptr;
  const char* bytes = nullptr;
};

// Hashes `blocks` blocks in each of exactly `lanes` lanes.
struct HashKernel {
  const char* name;
  size_t lanes;
  void (*run)(const HashLane* lanes, size_t blocks);
};

struct LaneHash {
  HashWords first_words;
  size_t words;
  bool big_endian;
  size_t lanes;  // that one thread should take
  // All that this processor can run. The first with enough lanes is the fastest for so many bodies,
  // and the very first has one lane.
  std::vector<HashKernel> kernels;
};
const LaneHash& md5_lanes();
const LaneHash& sha256_lanes();
// False if the processor has instructions for SHA-256, or no vectors that beat one lane.
bool sha256_gains_from_lanes();

class LaneDigest {
 public:
  explicit LaneDigest(const LaneHash& hash) : hash_(&hash), words_(hash.first_words) {}

  void update(std::string_view bytes);
  // The raw digest; the digest then starts again.
  std::string finish();

  // A digest, and the bytes that it still has to take in.
  struct Input {
    LaneDigest* digest = nullptr;
    std::string_view bytes;
  };
  // Takes in the same number of blocks of each input, at most `bytes_max`, and cuts them off the
  // inputs. An input with less than a block left is taken in whole.
  // REQUIRES: at most kHashLanesMax inputs, each with a digest of its own, all of one hash.
  static void update_together(std::span<Input> inputs, size_t bytes_max);

 private:
  std::string_view complete_block(std::string_view bytes);
  void run_alone(const char* bytes, size_t blocks);

  const LaneHash* hash_;
  HashWords words_;
  std::array<char, kHashBlockBytes> begun_{};  // the first `size_ % kHashBlockBytes` count
  uint64_t size_ = 0;
};

}  // namespace covey
