#include "base/core/crc64nvme.h"

#include <array>
#include <bit>
#include <cstring>

#if defined(__x86_64__)
#include <immintrin.h>
#define COVEY_CARRYLESS_TARGET "pclmul,sse4.1"
#elif defined(__aarch64__)
#include <arm_neon.h>
#include <sys/auxv.h>
#define COVEY_CARRYLESS_TARGET "+crypto"
#endif

namespace covey {
namespace {

// Multiplication by x, modulo the polynomial.
constexpr uint64_t times_x(uint64_t value) {
  return value & 1 ? value >> 1 ^ kCrc64NvmePolynomial : value >> 1;
}

// Slicing-by-8 (Kounavis and Berry, ISCC 2005).
using Tables = std::array<std::array<uint64_t, 256>, 8>;
constexpr Tables make_tables() {
  Tables t{};
  for (uint64_t i = 0; i < 256; ++i) {
    uint64_t value = i;
    for (int bit = 0; bit < 8; ++bit) value = times_x(value);
    t[0][i] = value;
  }
  for (size_t i = 0; i < 256; ++i) {
    for (size_t k = 1; k < 8; ++k) t[k][i] = t[0][t[k - 1][i] & 255] ^ t[k - 1][i] >> 8;
  }
  return t;
}
constexpr Tables kTables = make_tables();

template <class Value>
Value load_unaligned(const unsigned char* at) {
  static_assert(std::endian::native == std::endian::little);
  Value value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

// `state` is the register between two bytes, without the inversions at both ends.
uint64_t step_by_table(uint64_t state, const unsigned char* at, size_t size) {
  const Tables& t = kTables;
  for (; size >= 8; size -= 8, at += 8) {
    state ^= load_unaligned<uint64_t>(at);
    state = t[7][state & 255] ^ t[6][state >> 8 & 255] ^ t[5][state >> 16 & 255] ^
            t[4][state >> 24 & 255] ^ t[3][state >> 32 & 255] ^ t[2][state >> 40 & 255] ^
            t[1][state >> 48 & 255] ^ t[0][state >> 56];
  }
  for (; size > 0; --size, ++at) state = t[0][(state ^ *at) & 255] ^ state >> 8;
  return state;
}

#ifdef COVEY_CARRYLESS_TARGET

// Folding (Gopal et al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ", 2009).
// Sixteen bytes are a polynomial L x^64 + H: L are the first eight, because the first byte has the
// highest powers. Moved `bits` further on they are worth L x^(bits+64) + H x^bits, modulo the
// polynomial again sixteen bytes. A product of reflected values comes out multiplied by x, which
// the constants make good.
constexpr size_t kLanes = 8;
constexpr size_t kLaneBytes = 16;
constexpr size_t kStrideBytes = kLanes * kLaneBytes;

constexpr uint64_t power_of_x(size_t exponent) {
  uint64_t value = 1ull << 63;  // x^0
  for (; exponent > 0; --exponent) value = times_x(value);
  return value;
}
using CrcLane [[gnu::vector_size(kLaneBytes)]] = uint64_t;
constexpr CrcLane move_by(size_t bytes) {
  return CrcLane{power_of_x(8 * bytes + 64 - 1), power_of_x(8 * bytes - 1)};
}
constexpr CrcLane kByStride = move_by(kStrideBytes), kByLane = move_by(kLaneBytes);

// The sum of the carry-less products of the low halves and of the high halves.
[[gnu::target(COVEY_CARRYLESS_TARGET)]] inline CrcLane fold(CrcLane value, CrcLane by) {
#if defined(__x86_64__)
  const auto a = reinterpret_cast<__m128i>(value), b = reinterpret_cast<__m128i>(by);
  return reinterpret_cast<CrcLane>(_mm_clmulepi64_si128(a, b, 0x00) ^
                                   _mm_clmulepi64_si128(a, b, 0x11));
#else
  return vreinterpretq_u64_p128(vmull_p64(value[0], by[0])) ^
         vreinterpretq_u64_p128(
             vmull_high_p64(vreinterpretq_p64_u64(value), vreinterpretq_p64_u64(by)));
#endif
}

// REQUIRES: size >= kStrideBytes.
[[gnu::target(COVEY_CARRYLESS_TARGET)]] uint64_t step_by_folding(uint64_t state,
                                                                 const unsigned char* at,
                                                                 size_t size) {
  CrcLane lanes[kLanes];
  std::memcpy(lanes, at, sizeof lanes);
  lanes[0] ^= CrcLane{state, 0};
  at += kStrideBytes, size -= kStrideBytes;
  for (; size >= kStrideBytes; at += kStrideBytes, size -= kStrideBytes) {
    for (size_t i = 0; i < kLanes; ++i)
      lanes[i] = fold(lanes[i], kByStride) ^ load_unaligned<CrcLane>(at + i * kLaneBytes);
  }
  CrcLane all = lanes[0];
  for (size_t i = 1; i < kLanes; ++i) all = fold(all, kByLane) ^ lanes[i];
  for (; size >= kLaneBytes; at += kLaneBytes, size -= kLaneBytes)
    all = fold(all, kByLane) ^ load_unaligned<CrcLane>(at);
  unsigned char last[kLaneBytes];
  std::memcpy(last, &all, sizeof last);
  return step_by_table(step_by_table(0, last, sizeof last), at, size);
}

bool can_fold() {
#if defined(__x86_64__)
  static const bool can = __builtin_cpu_supports("pclmul") && __builtin_cpu_supports("sse4.1");
#else
  static const bool can = (getauxval(AT_HWCAP) & HWCAP_PMULL) != 0;
#endif
  return can;
}

#endif

}  // namespace

uint64_t crc64nvme_by_table(std::string_view bytes, uint64_t seed) {
  return ~step_by_table(~seed, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
}

uint64_t crc64nvme(std::string_view bytes, uint64_t seed) {
#ifdef COVEY_CARRYLESS_TARGET
  if (bytes.size() >= kStrideBytes && can_fold())
    return ~step_by_folding(~seed, reinterpret_cast<const unsigned char*>(bytes.data()),
                            bytes.size());
#endif
  return crc64nvme_by_table(bytes, seed);
}

}  // namespace covey
