#include "store/sync/version_filter.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace covey {
namespace {

constexpr size_t kFilterHashesMax = 16384;
constexpr uint64_t kFilterBits = uint64_t{1} << 26, kFilterProbes = 4;

size_t filter_bit(uint64_t hashed, uint64_t probe) {
  return (hashed + probe * (hashed >> 32 | 1)) % kFilterBits;
}

}  // namespace

uint64_t VersionFilter::hash(const VersionId& version) const {
  return XXH3_64bits_withSeed(version.bytes.data(), VersionId::kSize, salt_);
}

void VersionFilter::set_bits(uint64_t hashed) {
  for (uint64_t probe = 0; probe < kFilterProbes; ++probe) bits_[filter_bit(hashed, probe)] = true;
}

void VersionFilter::add(const VersionId& version) {
  if (hashes_.size() == kFilterHashesMax) {
    bits_.resize(kFilterBits);
    for (const uint64_t hashed : hashes_) set_bits(hashed);
    hashes_.clear();
  }
  if (bits_.empty())
    hashes_.insert(hash(version));
  else
    set_bits(hash(version));
}

bool VersionFilter::may_contain(const VersionId& version) const {
  const uint64_t hashed = hash(version);
  if (bits_.empty()) return hashes_.contains(hashed);
  for (uint64_t probe = 0; probe < kFilterProbes; ++probe)
    if (!bits_[filter_bit(hashed, probe)]) return false;
  return true;
}

}  // namespace covey
