#include "store/block/read_streams.h"

#include "base/core/limits.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr uint32_t kStreamedBytes = 10'000;

BlockPlace record_at(uint32_t start, uint32_t bytes = kStreamedBytes) {
  return {1, start, 0, bytes};
}

}  // namespace

TEST_CASE("read streams: each of eight interleaved sequences is read ahead") {
  constexpr uint32_t kSequences = 8, kRecords = 250, kSequenceBytes = 4 * kMiB;
  ReadStreams streams;
  std::array<ReadStreams::Range, kSequences> ahead{};
  uint32_t seeks = 0;
  for (uint32_t record = 0; record < kRecords; ++record) {
    for (uint32_t sequence = 0; sequence < kSequences; ++sequence) {
      const uint32_t start = sequence * kSequenceBytes + record * kStreamedBytes;
      ReadStreams::Range& cached = ahead[sequence];
      const bool is_cached = start + kStreamedBytes <= cached.start + cached.bytes;
      cached = streams.follow(record_at(start)).value_or(cached);
      seeks += is_cached ? 0 : 1;
    }
  }
  EXPECT(seeks == kSequences * 5);
}

TEST_CASE("read streams: scattered, repeated and large reads are not read ahead") {
  ReadStreams streams;
  for (uint32_t i = 0; i < 60; ++i) {
    EXPECT_FALSE(streams.follow(record_at((i + 1) * kMiB)));
    EXPECT_FALSE(streams.follow(record_at(0)));
    EXPECT_FALSE(streams.follow(record_at(i * kMiB, kMiB)));
  }
}
