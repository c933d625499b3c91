// Keys of the garbage table. It begins with a queue, ordered by GarbageClock's stamps. Rows whose
// data a copy still uses are parked behind the queue, ordered by partition and version.
//
// A row only ever moves to a higher key, so a scan in pages cannot miss it.
#pragma once

#include <cstdint>
#include <string>

#include "base/core/codec.h"
#include "base/core/ids.h"
#include "store/meta/keyspace.h"

namespace covey {

inline std::string garbage_prefix(uint64_t stamp) {
  std::string key = table_begin(TableId::kGarbage);
  Writer(key).u64_be(stamp);
  return key;
}

inline std::string parked_garbage_begin() { return garbage_prefix(UINT64_MAX); }

inline bool is_parked_garbage(std::string_view key) {
  return key.starts_with(parked_garbage_begin());
}

// The version and the row's former key follow.
inline std::string parked_garbage_prefix(PartitionId partition) {
  std::string key = parked_garbage_begin();
  Writer(key).u16_be(static_cast<uint16_t>(partition));
  return key;
}

}  // namespace covey
