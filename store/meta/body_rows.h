// The body of a small object is first stored as a row, so that one sync makes it durable together
// with its head. It then moves into a segment, as the first block of its version
// (docs/internals/adr/0039-small-objects.md).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/limits.h"
#include "store/meta/kv.h"

namespace covey {

inline constexpr std::string_view kInlineSuffix = "b";
// The body of an object up to this size remains a row. A record and its location would save little.
inline constexpr size_t kRowBodyBytesMax = 512;
// The largest body that may travel with its head, to save a hard disk's flushes.
inline constexpr size_t kCarriedBytesMax = 64 * kKiB;

std::string attachment_store_key(PartitionId partition, const VersionId& owner,
                                 std::string_view suffix);
inline std::string body_row_key(PartitionId partition, const VersionId& version) {
  return attachment_store_key(partition, version, kInlineSuffix);
}
// Whether a row of this size belongs to a larger object, even if it includes an encryption tag.
constexpr bool is_movable_body(size_t stored_bytes) { return stored_bytes > kRowBodyBytesMax + 16; }

struct BodyRow {
  PartitionId partition = 0;
  VersionId version;
  uint32_t bytes = 0;
  std::string head_key = {};  // of a head that was written with it; may be empty
};

// The movable bodies that were written as rows, oldest first. Loop thread only.
class BodyArrivals {
 public:
  static constexpr size_t kBatchBodies = 256, kBatchBytes = kMiB;

  void follow(const WriteBatch& batch);
  void add(BodyRow body);
  // The oldest ones, at most `limit`.
  std::vector<BodyRow> next_batch(size_t limit) const;
  void drop(size_t count);
  size_t size() const { return rows_.size(); }
  bool has_full_batch() const { return rows_.size() >= kBatchBodies || bytes_ >= kBatchBytes; }

  // Called in the middle of a write. May be empty.
  std::function<void()> on_full_batch;
  bool overflowed = false;  // some bodies are not listed

 private:
  std::deque<BodyRow> rows_;
  size_t bytes_ = 0, key_bytes_ = 0;
};

// REQUIRES: `kv` was opened by open_kv.h.
BodyArrivals& body_arrivals_of(Kv& kv);

}  // namespace covey
