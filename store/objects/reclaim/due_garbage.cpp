#include "store/objects/reclaim/due_garbage.h"

#include "store/objects/tables/garbage_keys.h"
#include "store/register/entry.h"

namespace covey {
namespace {

// Whether this replica has a reference to the parked row's version. "No" proves nothing.
Result<bool> is_referenced_here(Kv& kv, std::string_view parked_key) {
  Reader key(parked_key.substr(parked_garbage_begin().size()));
  std::string prefix = register_store_prefix(TableId::kBlockRefs, key.u16_be());
  prefix += key.raw(VersionId::kSize);
  const auto rows = kv.scan(prefix, prefix_end(prefix));
  for (; rows->valid(); rows->next()) {
    TRY(const EntryView entry, view_entry(rows->value()));
    if (!entry.tombstone) return true;
  }
  TRY_STATUS(rows->status());
  return false;
}

}  // namespace

Result<GarbagePage> due_garbage(Kv& kv, const std::string& begin, const std::string& end) {
  GarbagePage page;
  auto rows = kv.scan(begin, end);
  for (size_t seen = 0; rows->valid() && seen < kGarbagePerPass; rows->next(), ++seen) {
    if (is_parked_garbage(rows->key())) {
      TRY(const bool in_use, is_referenced_here(kv, rows->key()));
      if (in_use) continue;
    }
    Garbage garbage;
    garbage.kv_key = std::string(rows->key());
    std::string_view value = rows->value();
    if (!garbage.row.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      return fail(ErrorCode::kCorrupt, "cannot decode a garbage collection record");
    }
    page.due.push_back(std::move(garbage));
  }
  TRY_STATUS(rows->status());
  if (rows->valid()) page.next = rows->key();
  return page;
}

}  // namespace covey
