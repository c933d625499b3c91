#include "store/block/coded_rows.h"

#include "base/core/codec.h"
#include "store/block/block_rows.h"

namespace covey {
namespace {

// A narrow row counts pairs of blocks.
constexpr uint32_t blocks_per_unit(ErasureCode code) {
  return code == ErasureCode::kNarrow ? 2 : 1;
}

std::optional<CodedRow> decode_coded_row(ErasureCode code, std::string_view bytes) {
  Reader r(bytes);
  CodedRow row;
  row.blocks = r.u32() * blocks_per_unit(code), row.cut = r.u8() == 1;
  return r.done() ? std::optional(row) : std::nullopt;
}

}  // namespace

std::string encode_coded_row(ErasureCode code, const CodedRow& row) {
  std::string value;
  Writer w(value);
  w.u32(row.blocks / blocks_per_unit(code)), w.u8(row.cut ? 1 : 0);
  return value;
}

CodedRows read_coded_rows(Kv& kv, PartitionId home, const VersionId& version) {
  CodedRows rows;
  for (const ErasureCode code : kErasureCodes) {
    const auto stored = kv.get(version_row_key(coded_table(code), home, version));
    if (stored && *stored) rows[code] = decode_coded_row(code, (*stored)->bytes);
  }
  return rows;
}

Result<std::map<VersionId, CodedRows>> list_coded_rows(Kv& kv, PartitionId home,
                                                       std::optional<VersionId> after,
                                                       size_t limit) {
  std::map<VersionId, CodedRows> found;
  for (const ErasureCode code : kErasureCodes) {
    const TableId table = coded_table(code);
    const std::string prefix = block_row_prefix(table, home);
    auto row = kv.scan(after ? version_row_key(table, home, *after) + '\0' : prefix,
                       block_row_prefix(table, home + 1));
    for (size_t count = 0; row->valid() && count < limit; row->next()) {
      const auto version = VersionId::from_bytes(row->key().substr(prefix.size()));
      const std::optional<CodedRow> coded = decode_coded_row(code, row->value());
      if (version && coded) found[*version][code] = coded, ++count;
    }
    TRY_STATUS(row->status());
  }
  while (found.size() > limit) found.erase(std::prev(found.end()));
  return found;
}

}  // namespace covey
