#include "store/block/expiring_refusal.h"

#include "base/core/codec.h"
#include "store/meta/keyspace.h"

namespace covey {

std::string ExpiringRefusal::prefix(uint64_t segment) {
  std::string prefix = table_begin(TableId::kExpiringRefusals);
  Writer(prefix).u64_be(segment);
  return prefix;
}

std::string ExpiringRefusal::key() const {
  std::string key = prefix(segments.empty() ? 0 : *segments.begin());
  Writer(key).u16_be(static_cast<uint16_t>(home));
  return key.append(version.view());
}

void ExpiringRefusal::put(WriteBatch& batch) const {
  std::string value;
  for (const uint64_t segment : segments) Writer(value).u64(segment);
  batch.put(key(), std::move(value));
}

Result<ExpiringRefusal> ExpiringRefusal::decode(std::string_view key, std::string_view value) {
  ExpiringRefusal row;
  Reader names(key);
  names.u8(), names.u64_be();
  row.home = names.u16_be();
  row.version = VersionId::from_bytes(names.raw(VersionId::kSize)).value_or(VersionId());
  Reader ids(value);
  while (ids.ok() && !ids.done()) row.segments.insert(ids.u64());
  if (!ids.ok() || row.key() != key)
    return fail(ErrorCode::kCorrupt,
                "corrupt metadata record: cannot decode the expiry of a deletion record");
  return row;
}

}  // namespace covey
