// The kernels of SHA-256. One body goes to OpenSSL, which offers no way to hash several.
#define OPENSSL_SUPPRESS_DEPRECATED  // only the old interface lets a caller keep the words
#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <algorithm>
#include <charconv>

#include "s3gw/auth/lane_words.h"

namespace covey {
namespace {

template <size_t kLanes>
void sha256_in_turn(const HashLane* lanes, size_t blocks) {
  for (const HashLane& lane : std::span(lanes, kLanes)) {
    SHA256_CTX context{};
    std::copy_n(lane.words, 8, context.h);
    SHA256_Update(&context, lane.bytes, blocks * kHashBlockBytes);
    std::copy_n(context.h, 8, lane.words);
  }
}

#if defined(__x86_64__)
// FIPS 180-4 section 4.2.2.
constexpr uint32_t kSha256Roots[64] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

// The third term of the message's two functions is shifted, not rotated.
template <int kA, int kB, int kC, bool kShifted>
[[gnu::always_inline]] inline void add_sigma(Words8& sum, const Words8& x) {
  Words8 third = x >> kC;
  if constexpr (!kShifted) third |= x << (32 - kC);
  sum += ((x >> kA) | (x << (32 - kA))) ^ ((x >> kB) | (x << (32 - kB))) ^ third;
}

template <size_t... kAt>
[[gnu::always_inline]] inline void swap_bytes(Words8& words, std::index_sequence<kAt...>) {
  using Bytes = uint8_t __attribute__((vector_size(sizeof(Words8))));
  const auto bytes = reinterpret_cast<Bytes>(words);
  words = reinterpret_cast<Words8>(__builtin_shufflevector(bytes, bytes, (kAt ^ 3)...));
}

// Sixteen rounds. The names move instead of the words.
template <bool kExtends>
[[gnu::always_inline]] inline void sha256_rounds(Words8 (&state)[8], Words8 (&block)[16],
                                                 const uint32_t* roots) {
#pragma GCC unroll 16
  for (size_t i = 0; i < 16; ++i) {
    if constexpr (kExtends) {
      block[i] += block[(i + 9) % 16];
      add_sigma<7, 18, 3, true>(block[i], block[(i + 1) % 16]);
      add_sigma<17, 19, 10, true>(block[i], block[(i + 14) % 16]);
    }
    const Words8 &a = state[(16 - i) % 8], &b = state[(17 - i) % 8], &c = state[(18 - i) % 8];
    const Words8 &e = state[(20 - i) % 8], &f = state[(21 - i) % 8], &g = state[(22 - i) % 8];
    Words8 &d = state[(19 - i) % 8], &h = state[(23 - i) % 8];
    h += block[i] + roots[i] + (g ^ (e & (f ^ g)));
    add_sigma<6, 11, 25, false>(h, e);
    d += h;
    h += b ^ ((a ^ b) & (b ^ c));
    add_sigma<2, 13, 22, false>(h, a);
  }
}

[[gnu::always_inline]] inline void sha256_blocks(const HashLane* lanes, size_t blocks) {
  Words8 sums[8];
  for (size_t i = 0; i < 64; ++i) sums[i / 8][i % 8] = lanes[i % 8].words[i / 8];
  for (size_t at = 0; at < blocks * kHashBlockBytes; at += kHashBlockBytes) {
    Words8 block[16], state[8];
    load_block(block, lanes, at);
#pragma GCC unroll 16
    for (Words8& words : block) swap_bytes(words, std::make_index_sequence<sizeof(Words8)>());
#pragma GCC unroll 8
    for (size_t i = 0; i < 8; ++i) state[i] = sums[i];
    sha256_rounds<false>(state, block, kSha256Roots);
#pragma GCC unroll 1
    for (size_t round = 16; round < 64; round += 16)
      sha256_rounds<true>(state, block, kSha256Roots + round);
#pragma GCC unroll 8
    for (size_t i = 0; i < 8; ++i) sums[i] += state[i];
  }
  for (size_t i = 0; i < 64; ++i) lanes[i % 8].words[i / 8] = sums[i / 8][i % 8];
}

[[gnu::target("avx2")]] void sha256_avx2(const HashLane* lanes, size_t blocks) {
  sha256_blocks(lanes, blocks);
}

[[gnu::target(COVEY_AVX512_TARGET)]] void sha256_avx512(const HashLane* lanes, size_t blocks) {
  sha256_blocks(lanes, blocks);
}
#endif

std::vector<HashKernel> find_sha256_kernels() {
  std::vector<HashKernel> found{{"openssl", 1, sha256_in_turn<1>}};
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vl"))
    found.push_back({"avx512", 8, sha256_avx512});
  found.push_back({"openssl", 2, sha256_in_turn<2>});
  if (__builtin_cpu_supports("avx2")) found.push_back({"avx2", 8, sha256_avx2});
#endif
  return found;
}

// OpenSSL's view counts, because it can be told to leave instructions alone.
bool openssl_uses_sha_instructions() {
  constexpr uint64_t kShaBit = 1 << 29;
  const char* info = OPENSSL_info(OPENSSL_INFO_CPU_SETTINGS);
  const std::string_view settings = info ? info : "";
  const size_t at = settings.find(":0x");
  uint64_t bits = kShaBit;
  if (at != settings.npos) std::from_chars(settings.begin() + at + 3, settings.end(), bits, 16);
  return (bits & kShaBit) != 0;
}

}  // namespace

const LaneHash& sha256_lanes() {
  static const LaneHash hash{.first_words = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                             0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19},
                             .words = 8,
                             .big_endian = true,
                             .lanes = 8,
                             .kernels = find_sha256_kernels()};
  return hash;
}

bool sha256_gains_from_lanes() {
  static const bool gains =
      sha256_lanes().kernels.back().lanes == 8 && !openssl_uses_sha_instructions();
  return gains;
}

}  // namespace covey
