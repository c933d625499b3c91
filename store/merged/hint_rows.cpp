#include "store/merged/hint_rows.h"

#include "base/core/codec.h"
#include "store/register/entry.h"

namespace covey {
namespace {
constexpr uint8_t kHintFormat = 1;
constexpr size_t kPrefixBytes = 4;  // table, partition, the row's table
}  // namespace

std::string hint_prefix(TableId table, PartitionId partition) {
  std::string key = register_store_prefix(TableId::kHints, partition);
  key.push_back(static_cast<char>(table));
  return key;
}

std::string hint_key(const RegisterKey& key) {
  return hint_prefix(key.table, key.partition).append(key.key);
}

Result<RegisterKey> key_of_hint(std::string_view hint) {
  Reader r(hint);
  r.u8();
  RegisterKey key;
  key.partition = r.u16_be();
  key.table = static_cast<TableId>(r.u8());
  if (!r.ok() || hint.size() < kPrefixBytes) return fail(ErrorCode::kCorrupt, "malformed hint key");
  key.key = r.rest();
  return key;
}

std::string encode_hint(const Hint& hint) {
  std::string bytes;
  Writer w(bytes);
  w.u8(kHintFormat);
  w.u64(hint.actor);
  w.raw(encode_merged(hint.row));
  return bytes;
}

Result<Hint> decode_hint(std::string_view bytes) {
  Reader r(bytes);
  if (r.u8() != kHintFormat) return fail(ErrorCode::kCorrupt, "unknown hint format");
  Hint hint;
  hint.actor = r.u64();
  if (!r.ok()) return fail(ErrorCode::kCorrupt, "malformed hint");
  TRY(hint.row, decode_merged(r.rest()));
  return hint;
}

Result<std::set<PartitionId>> partitions_with_hints(Kv& kv) {
  std::set<PartitionId> partitions;
  const auto rows = kv.scan(table_begin(TableId::kHints), table_end(TableId::kHints));
  while (rows->valid()) {
    TRY(const RegisterKey key, key_of_hint(rows->key()));
    partitions.insert(key.partition);
    rows->seek(prefix_end(register_store_prefix(TableId::kHints, key.partition)));
  }
  TRY_STATUS(rows->status());
  return partitions;
}

}  // namespace covey
