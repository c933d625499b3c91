// For the kernels of hashes: vectors that hold one word of each lane.
#pragma once

#include <bit>
#include <cstring>
#include <utility>

#include "s3gw/auth/lane_digest.h"

namespace covey {

static_assert(std::endian::native == std::endian::little);

// For kernels of eight lanes. GCC would copy their state with 512-bit moves, and one such
// instruction slows some Xeons down for far longer than a small body takes to hash.
#if defined(__clang__)
#define COVEY_AVX512_TARGET "avx512f,avx512vl"
#else
#define COVEY_AVX512_TARGET "avx512f,avx512vl,prefer-vector-width=256"
#endif

// The same word of 4, 8 or 16 bodies. A function that takes one is inlined, so that it is compiled
// for the instructions of its kernel.
using Words4 = uint32_t __attribute__((vector_size(16)));
using Words8 = uint32_t __attribute__((vector_size(32)));
using Words16 = uint32_t __attribute__((vector_size(64)));
template <class Words>
constexpr size_t kLanesOf = sizeof(Words) / sizeof(uint32_t);

// Four words at `at` of every fourth lane, one lane after the other.
[[gnu::always_inline]] inline void load_row(Words4& row, const HashLane* lanes, size_t at) {
  std::memcpy(&row, lanes->bytes + at, sizeof row);
}
[[gnu::always_inline]] inline void load_row(Words8& row, const HashLane* lanes, size_t at) {
  Words4 low, high;
  load_row(low, lanes, at), load_row(high, lanes + 4, at);
  row = __builtin_shufflevector(low, high, 0, 1, 2, 3, 4, 5, 6, 7);
}
[[gnu::always_inline]] inline void load_row(Words16& row, const HashLane* lanes, size_t at) {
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
[[gnu::always_inline]] inline void load_block(Words (&block)[16], const HashLane* lanes,
                                              size_t at) {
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

}  // namespace covey
