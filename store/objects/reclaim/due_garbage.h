// Reads the garbage rows that are worth judging, one page at a time.
#pragma once

#include <string>
#include <vector>

#include "proto/rows.pb.h"
#include "store/meta/kv.h"

namespace covey {

inline constexpr size_t kGarbagePerPass = 4096;

struct Garbage {
  std::string kv_key;
  rows::GarbageRow row;
};
struct GarbagePage {
  std::vector<Garbage> due;
  std::string next;  // empty: the range ends here
};
// The first page of [begin, end), without the parked rows to which this replica has a reference.
// Errors: kCorrupt, kIo.
Result<GarbagePage> due_garbage(Kv& kv, const std::string& begin, const std::string& end);

}  // namespace covey
