// The rows in which a node records that a version is erasure-coded, or about to be. Each code has a
// table of its own, so one look-up shows whether a partition still has stripes of that code.
#pragma once

#include <array>
#include <map>
#include <optional>

#include "store/block/stripes.h"
#include "store/meta/keyspace.h"
#include "store/meta/kv.h"

namespace covey {

// The row says that this node's column was read or written after the request to code it came.
struct CodedRow {
  uint32_t blocks = 0;  // from the first on; the others stay full copies
  bool cut = false;     // all replicas had their columns, so the copies are not needed
};

// A version has both rows while it is converted from one code to the other.
class CodedRows {
 public:
  std::optional<CodedRow>& operator[](ErasureCode code) { return rows_[static_cast<size_t>(code)]; }
  const std::optional<CodedRow>& operator[](ErasureCode code) const {
    return rows_[static_cast<size_t>(code)];
  }
  bool any() const { return rows_[0] || rows_[1]; }
  bool is_cut() const { return (rows_[0] && rows_[0]->cut) || (rows_[1] && rows_[1]->cut); }
  uint32_t blocks(ErasureCode code) const { return (*this)[code].value_or(CodedRow()).blocks; }
  uint32_t blocks() const {
    return std::max(blocks(ErasureCode::kNarrow), blocks(ErasureCode::kWide));
  }

 private:
  std::array<std::optional<CodedRow>, 2> rows_;
};

constexpr TableId coded_table(ErasureCode code) {
  return code == ErasureCode::kWide ? TableId::kCodedWide : TableId::kCoded;
}

// A row that cannot be read is none: the node then needs more blocks, never fewer.
CodedRows read_coded_rows(Kv& kv, PartitionId home, const VersionId& version);
// Of the first `limit` versions behind `after`. Errors: kCorrupt, kIo.
Result<std::map<VersionId, CodedRows>> list_coded_rows(Kv& kv, PartitionId home,
                                                       std::optional<VersionId> after,
                                                       size_t limit);
std::string encode_coded_row(ErasureCode code, const CodedRow& row);

}  // namespace covey
