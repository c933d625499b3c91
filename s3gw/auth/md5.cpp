// The kernels of MD5.
#include "s3gw/auth/lane_words.h"

namespace covey {
namespace {

// RFC 1321 section 3.4.
constexpr uint32_t kMd5Sines[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};
constexpr int kMd5Shifts[4][4] = {
    {7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};
constexpr size_t kMd5FirstWord[4] = {0, 1, 5, 0}, kMd5WordStride[4] = {1, 5, 3, 7};

// Keeps the compiler from adding `sum` up later, behind the word that every step waits for.
template <class Words>
[[gnu::always_inline]] inline void settle_sum(Words& sum) {
  if constexpr (kLanesOf<Words> == 1) {
    asm("" : "+r"(sum));
  } else {
#if defined(__x86_64__) && !defined(__clang__)
    asm("" : "+v"(sum));
#elif defined(__aarch64__)
    asm("" : "+w"(sum));
#endif
  }
}

template <size_t kStep, class Words>
[[gnu::always_inline]] inline void md5_step(Words (&state)[4], const Words (&block)[16]) {
  constexpr size_t kRound = kStep / 16;
  constexpr int kShift = kMd5Shifts[kRound][kStep % 4];
  Words& a = state[(64 - kStep) % 4];
  const Words &b = state[(65 - kStep) % 4], &c = state[(66 - kStep) % 4],
              &d = state[(67 - kStep) % 4];
  a += block[(kMd5FirstWord[kRound] + kMd5WordStride[kRound] * kStep) % 16] + kMd5Sines[kStep];
  // The two halves of this round's function share no bit, so one can be added early.
  if constexpr (kRound == 1) a += c & ~d;
  settle_sum(a);
  if constexpr (kRound == 0) a += d ^ (b & (c ^ d));
  if constexpr (kRound == 1) a += b & d;
  if constexpr (kRound == 2) a += b ^ (c ^ d);
  if constexpr (kRound == 3) a += c ^ (b | ~d);
  a = b + ((a << kShift) | (a >> (32 - kShift)));
}

template <class Words, size_t kGroups, size_t... kSteps>
[[gnu::always_inline]] inline void md5_steps(Words (&state)[kGroups][4],
                                             const Words (&block)[kGroups][16],
                                             std::index_sequence<kSteps...>) {
  (md5_step<kSteps / kGroups>(state[kSteps % kGroups], block[kSteps % kGroups]), ...);
}

// `kGroups` vectors take their steps in turn: one works while the other waits.
template <class Words, size_t kGroups>
[[gnu::always_inline]] inline void md5_blocks(const HashLane* lanes, size_t blocks) {
  constexpr size_t kLanes = kLanesOf<Words>;
  uint32_t words[kGroups][4][kLanes];
  for (size_t lane = 0; lane < kGroups * kLanes; ++lane)
    for (size_t i = 0; i < 4; ++i) words[lane / kLanes][i][lane % kLanes] = lanes[lane].words[i];
  Words sums[kGroups][4];
  std::memcpy(sums, words, sizeof sums);
  for (size_t at = 0; at < blocks * kHashBlockBytes; at += kHashBlockBytes) {
    Words block[kGroups][16], state[kGroups][4];
#pragma GCC unroll 8
    for (size_t i = 0; i < 4 * kGroups; ++i) state[i / 4][i % 4] = sums[i / 4][i % 4];
#pragma GCC unroll 2
    for (size_t i = 0; i < kGroups; ++i) load_block(block[i], lanes + i * kLanes, at);
    md5_steps(state, block, std::make_index_sequence<64 * kGroups>());
#pragma GCC unroll 8
    for (size_t i = 0; i < 4 * kGroups; ++i) sums[i / 4][i % 4] += state[i / 4][i % 4];
  }
  std::memcpy(words, sums, sizeof sums);
  for (size_t lane = 0; lane < kGroups * kLanes; ++lane)
    for (size_t i = 0; i < 4; ++i) lanes[lane].words[i] = words[lane / kLanes][i][lane % kLanes];
}

// With what every processor of the architecture has: SSE2 or NEON.
template <class Words, size_t kGroups>
void md5_portable(const HashLane* lanes, size_t blocks) {
  md5_blocks<Words, kGroups>(lanes, blocks);
}

#if defined(__x86_64__)
template <class Words, size_t kGroups>
[[gnu::target("avx2")]] void md5_avx2(const HashLane* lanes, size_t blocks) {
  md5_blocks<Words, kGroups>(lanes, blocks);
}

template <class Words>
[[gnu::target(COVEY_AVX512_TARGET)]] void md5_avx512(const HashLane* lanes, size_t blocks) {
  md5_blocks<Words, 1>(lanes, blocks);
}
#endif

std::vector<HashKernel> find_md5_kernels() {
  std::vector<HashKernel> found{{"scalar", 1, md5_portable<uint32_t, 1>},
                                {"scalar", 2, md5_portable<uint32_t, 2>}};
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vl")) {
    found.push_back({"avx512", 8, md5_avx512<Words8>});
    found.push_back({"avx512", 16, md5_avx512<Words16>});
  }
  if (__builtin_cpu_supports("avx2")) {
    found.push_back({"avx2", 8, md5_avx2<Words8, 1>});
    found.push_back({"avx2", 16, md5_avx2<Words8, 2>});
  }
#endif
  found.push_back({"vector", 4, md5_portable<Words4, 1>});
  found.push_back({"vector", 8, md5_portable<Words4, 2>});
  return found;
}

}  // namespace

const LaneHash& md5_lanes() {
  static const LaneHash hash{.first_words = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476},
                             .words = 4,
                             .big_endian = false,
                             .lanes = kHashLanesMax,
                             .kernels = find_md5_kernels()};
  return hash;
}

}  // namespace covey
