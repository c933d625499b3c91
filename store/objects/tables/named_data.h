// What a row needs of what is stored beside the rows: blocks, and attachments (small bodies, and
// the manifests of long ones). adr/0009-needed-data.md says what may go when no row needs it.
//
// This is the only place that knows it. A table whose rows name data is added here.
#pragma once

#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "proto/rows.pb.h"
#include "store/meta/keyspace.h"

namespace covey {

struct NamedData {
  // An object whose attachments are needed, and what its manifest names.
  struct Object {
    VersionId version;
    // Of its manifest. 0: it has none, or it may be gone already.
    size_t chunks = 0;
    uint64_t inline_bytes = 0;  // the object's size if its body is inline
  };
  std::vector<rows::Extent> extents;
  std::vector<Object> objects;
  bool unclear = false;  // a row does not decode: it may name anything
};

// Adds what a register's row names, as its table wrote it.
void add_named(TableId table, std::string_view row, NamedData& named);
// Likewise of a displaced row that waits until it is given back.
void add_named(const rows::GarbageRow& garbage, NamedData& named);

}  // namespace covey
