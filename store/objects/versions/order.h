// The order of a version: its place among the versions of its key. It is part of the version's id,
// so it never changes (docs/internals/adr/0013-versions.md). Pure.
//
//   64 bits = 1 bit: made by a Covey cluster | 43 bits: count | 20 bits: mark of its bucket
//
// Orders from below kOrderLevel are 1, 2, 3 and so on. They stay valid, and lie below all others.
// A version from another store has its date there as the count, and the first bit 0.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/async/clock.h"
#include "base/core/codec.h"
#include "base/core/ids.h"

namespace covey {

inline constexpr int kOrderMarkBits = 20;
inline constexpr uint64_t kOrderMarkMask = (uint64_t{1} << kOrderMarkBits) - 1;
inline constexpr uint64_t kOrderOfCovey = uint64_t{1} << 63;
// A clock that is far ahead still leaves room for 2^40 versions of the key.
inline constexpr int64_t kFirstCountMax = (int64_t{1} << 43) - (int64_t{1} << 40);

inline bool is_marked(uint64_t order) { return order >= kOrderOfCovey; }

// Linked buckets have different marks, so they never give the same order.
inline uint64_t mark_of(const BucketId& bucket) {
  return Reader(bucket.view()).u32() & kOrderMarkMask;
}
// An order that another cluster names has to leave room for later versions.
inline bool leaves_room(uint64_t order) {
  constexpr uint64_t kCountMax = kFirstCountMax + (int64_t{1} << 39);
  return (order & ~kOrderOfCovey) >> kOrderMarkBits <= kCountMax;
}

// The order for a key that has no marked one yet. Its count comes from the clock, so that it lies
// above the orders of a key whose tombstone was collected.
inline uint64_t first_order(const BucketId& bucket, WallTime now) {
  const auto count = static_cast<uint64_t>(std::clamp<int64_t>(now.ms, 0, kFirstCountMax));
  return kOrderOfCovey | count << kOrderMarkBits | mark_of(bucket);
}

// The order of an imported version. `below`: that of the version before it, or 0. The old store's
// own order counts, also where its dates are equal or fall.
inline uint64_t imported_order(WallTime modified, uint64_t below) {
  const auto count = static_cast<uint64_t>(std::clamp<int64_t>(modified.ms, 1, kFirstCountMax));
  return std::max(count << kOrderMarkBits, below + 1);
}

// The order of a new version. `highest`: the highest that the key ever had, or 0. `first`:
// first_order(), or 0 from a gateway below kOrderLevel.
inline uint64_t next_order(uint64_t highest, uint64_t first) {
  if (!is_marked(highest)) return first != 0 ? first : highest + 1;
  const uint64_t mark = (first != 0 ? first : highest) & kOrderMarkMask;
  return ((highest | kOrderMarkMask) + 1) | mark;
}

}  // namespace covey
