#include "s3gw/auth/md5.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "base/core/check.h"

namespace covey {
namespace {

static_assert(std::endian::native == std::endian::little);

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

// The same word of 4, 8 or 16 bodies. A function that takes one is inlined, so that it is compiled
// for the instructions of its kernel.
using Words4 = uint32_t __attribute__((vector_size(16)));
using Words8 = uint32_t __attribute__((vector_size(32)));
using Words16 = uint32_t __attribute__((vector_size(64)));
template <class Words>
constexpr size_t kLanesOf = sizeof(Words) / sizeof(uint32_t);

// Four words at `at` of every fourth lane, one lane after the other.
[[gnu::always_inline]] inline void load_row(Words4& row, const Md5Lane* lanes, size_t at) {
  std::memcpy(&row, lanes->bytes + at, sizeof row);
}
[[gnu::always_inline]] inline void load_row(Words8& row, const Md5Lane* lanes, size_t at) {
  Words4 low, high;
  load_row(low, lanes, at), load_row(high, lanes + 4, at);
  row = __builtin_shufflevector(low, high, 0, 1, 2, 3, 4, 5, 6, 7);
}
[[gnu::always_inline]] inline void load_row(Words16& row, const Md5Lane* lanes, size_t at) {
  Words8 low, high;
  load_row(low, lanes, at), load_row(high, lanes + 8, at);
  row = __builtin_shufflevector(low, high, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
}

// Within each 16 bytes: runs of `kRun` words from `a` and `b` in turn, out of their half `kHalf`.
template <size_t kRun, size_t kHalf, class Words, size_t... kAt>
[[gnu::always_inline]] inline void zip_words(Words& to, const Words& a, const Words& b,
                                             std::index_sequence<kAt...>) {
  to = __builtin_shufflevector(a, b,
                               (kAt / kRun % 2 * sizeof...(kAt) + kAt / 4 * 4 + 2 * kHalf +
                                (kRun == 1 ? kAt % 4 / 2 : kAt % 2))...);
}

// The 16 words of the block at `at`, each from all lanes.
template <class Words>
[[gnu::always_inline]] inline void load_block(Words (&block)[16], const Md5Lane* lanes, size_t at) {
  if constexpr (kLanesOf<Words> == 1) {
    std::memcpy(block, lanes->bytes + at, sizeof block);
  } else {
    constexpr std::make_index_sequence<kLanesOf<Words>> all;
#pragma GCC unroll 4
    for (size_t word = 0; word < 16; word += 4) {
      Words rows[4], pairs[4];
#pragma GCC unroll 4
      for (size_t i = 0; i < 4; ++i) load_row(rows[i], lanes + i, at + 4 * word);
      zip_words<1, 0>(pairs[0], rows[0], rows[1], all);
      zip_words<1, 1>(pairs[1], rows[0], rows[1], all);
      zip_words<1, 0>(pairs[2], rows[2], rows[3], all);
      zip_words<1, 1>(pairs[3], rows[2], rows[3], all);
      zip_words<2, 0>(block[word], pairs[0], pairs[2], all);
      zip_words<2, 1>(block[word + 1], pairs[0], pairs[2], all);
      zip_words<2, 0>(block[word + 2], pairs[1], pairs[3], all);
      zip_words<2, 1>(block[word + 3], pairs[1], pairs[3], all);
    }
  }
}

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
[[gnu::always_inline]] inline void md5_blocks(const Md5Lane* lanes, size_t blocks) {
  constexpr size_t kLanes = kLanesOf<Words>;
  uint32_t words[kGroups][4][kLanes];
  for (size_t lane = 0; lane < kGroups * kLanes; ++lane)
    for (size_t i = 0; i < 4; ++i) words[lane / kLanes][i][lane % kLanes] = lanes[lane].words[i];
  Words sums[kGroups][4];
  std::memcpy(sums, words, sizeof sums);
  for (size_t at = 0; at < blocks * kMd5BlockBytes; at += kMd5BlockBytes) {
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
void md5_portable(const Md5Lane* lanes, size_t blocks) {
  md5_blocks<Words, kGroups>(lanes, blocks);
}

#if defined(__x86_64__)
template <class Words, size_t kGroups>
[[gnu::target("avx2")]] void md5_avx2(const Md5Lane* lanes, size_t blocks) {
  md5_blocks<Words, kGroups>(lanes, blocks);
}

template <class Words>
[[gnu::target("avx512f,avx512vl")]] void md5_avx512(const Md5Lane* lanes, size_t blocks) {
  md5_blocks<Words, 1>(lanes, blocks);
}
#endif

std::vector<Md5Kernel> find_md5_kernels() {
  std::vector<Md5Kernel> found{{"scalar", 1, md5_portable<uint32_t, 1>},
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

void run_md5_lanes(std::span<const Md5Lane> lanes, size_t blocks) {
  const std::vector<Md5Kernel>& kernels = md5_kernels();
  while (!lanes.empty()) {
    auto fits = [&](const Md5Kernel& kernel) { return kernel.lanes >= lanes.size(); };
    const auto first = std::find_if(kernels.begin(), kernels.end(), fits);
    const Md5Kernel& kernel = first == kernels.end() ? kernels.back() : *first;
    const size_t used = std::min(kernel.lanes, lanes.size());
    // A spare lane hashes the first body again, for nobody.
    uint32_t spare[4] = {};
    std::array<Md5Lane, kMd5LanesMax> all;
    all.fill({spare, lanes[0].bytes});
    std::copy_n(lanes.begin(), used, all.begin());
    kernel.run(all.data(), blocks);
    lanes = lanes.subspan(used);
  }
}

}  // namespace

const std::vector<Md5Kernel>& md5_kernels() {
  static const std::vector<Md5Kernel> kernels = find_md5_kernels();
  return kernels;
}

// Takes in what a block that was begun lacks, or all of less than a block. Returns the rest.
std::string_view Md5::complete_block(std::string_view bytes) {
  while (!bytes.empty() && (size_ % kMd5BlockBytes != 0 || bytes.size() < kMd5BlockBytes)) {
    const size_t at = size_ % kMd5BlockBytes;
    const size_t taken = bytes.copy(begun_.data() + at, kMd5BlockBytes - at);
    size_ += taken;
    bytes.remove_prefix(taken);
    const Md5Lane lane{words_.data(), begun_.data()};
    if (size_ % kMd5BlockBytes == 0) md5_portable<uint32_t, 1>(&lane, 1);
  }
  return bytes;
}

void Md5::update(std::string_view bytes) {
  bytes = complete_block(bytes);
  const size_t blocks = bytes.size() / kMd5BlockBytes;
  const Md5Lane lane{words_.data(), bytes.data()};
  md5_portable<uint32_t, 1>(&lane, blocks);
  size_ += blocks * kMd5BlockBytes;
  complete_block(bytes.substr(blocks * kMd5BlockBytes));
}

void Md5::update_together(std::span<Input> inputs, size_t bytes_max) {
  CHECK(inputs.size() <= kMd5LanesMax && bytes_max >= kMd5BlockBytes);
  std::array<Md5Lane, kMd5LanesMax> lanes;
  size_t count = 0, blocks = bytes_max / kMd5BlockBytes;
  for (Input& input : inputs) {
    input.bytes = input.digest->complete_block(input.bytes);
    if (input.bytes.empty()) continue;
    lanes[count++] = {input.digest->words_.data(), input.bytes.data()};
    blocks = std::min(blocks, input.bytes.size() / kMd5BlockBytes);
  }
  run_md5_lanes({lanes.data(), count}, blocks);
  for (Input& input : inputs) {
    if (input.bytes.empty()) continue;
    input.digest->size_ += blocks * kMd5BlockBytes;
    input.bytes = input.digest->complete_block(input.bytes.substr(blocks * kMd5BlockBytes));
  }
}

std::string Md5::finish() {
  const uint64_t bits = 8 * size_;
  std::array<char, kMd5BlockBytes + sizeof bits> end{'\x80'};
  const size_t padding = kMd5BlockBytes - (size_ + sizeof bits) % kMd5BlockBytes;
  std::memcpy(end.data() + padding, &bits, sizeof bits);
  update({end.data(), padding + sizeof bits});
  std::string raw(sizeof words_, '\0');
  std::memcpy(raw.data(), words_.data(), raw.size());
  *this = Md5();
  return raw;
}

}  // namespace covey
