#include "store/erasure/profile_walk.h"

#include "proto/rows.pb.h"
#include "store/merged/row.h"
#include "store/meta/range_scan.h"
#include "store/meta/table_traits.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr size_t kProfileRowsAtOnce = 256;

VersionId version_or_none(std::string_view bytes) {
  return VersionId::from_bytes(bytes).value_or(VersionId{});
}

}  // namespace

void ProfileWalk::add_extent(const rows::Extent& extent, const std::string& storage_class,
                             StorageProfile profile) {
  if (!extent.inline_body().empty() || extent.block_bytes() == 0 || extent.size() == 0) return;
  const VersionId version = version_or_none(extent.version());
  if (extent.home() != home_) {
    if (tells_)
      copies_.add(extent.home(), {version, version_or_none(extent.owner()),
                                  version_or_none(extent.holder()), storage_class});
    return;
  }
  const auto wanted = profiles_.find(version);
  const uint64_t last = (extent.offset() + extent.size() - 1) / extent.block_bytes();
  if (wanted == profiles_.end()) return;
  wanted->second.add(profile, static_cast<uint32_t>(last + 1));
  // An extent does not say how far the blocks before it are compressed.
  const uint64_t before = extent.compressed_bytes().empty() ? extent.offset() : 0;
  wanted->second.bytes =
      std::max(wanted->second.bytes, before + extent.size() - saved_bytes(extent));
}

Task<Status> ProfileWalk::add_object(std::string_view row, bool available) {
  rows::HeadRow head;
  if (!head.ParseFromArray(row.data(), static_cast<int>(row.size())))
    co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  if (head.inline_body()) co_return Status();
  StorageProfile profile = classes_.profile_of(head.storage_class());
  if (available) profile.coded = false;  // a site that is cut off has to read alone
  for (const rows::Extent& extent : head.extents())
    add_extent(extent, head.storage_class(), profile);
  for (int i = 0; i < head.chunk_offset_size(); ++i) {
    const std::string key = attachment_store_key(home_, version_or_none(head.version()),
                                                 manifest_suffix(head, static_cast<uint32_t>(i)));
    CO_TRY(const std::optional<KvValue> stored, co_await kv_.read([&] { return kv_.get(key); }));
    rows::ManifestChunk chunk;
    if (!stored || !chunk.ParseFromString(stored->bytes)) continue;  // it may still come
    for (const rows::ManifestPart& part : chunk.parts())
      for (const rows::Extent& extent : part.extents())
        add_extent(extent, head.storage_class(), profile);
  }
  co_return Status();
}

Task<Status> ProfileWalk::add_row(TableId table, std::string_view stored) {
  CO_TRY(const EntryView entry, view_entry(stored));
  if (entry.tombstone) co_return Status();
  if (!traits_of(table).joined) co_return co_await add_object(entry.row, false);
  CO_TRY(const MergedRow joined, decode_merged(entry.row));
  for (const Sibling& one : joined.siblings) {
    if (one.tombstone) continue;
    CO_TRY_STATUS(co_await add_object(one.row, true));
  }
  co_return Status();
}

Task<Status> ProfileWalk::run(const Scope& scope) {
  for (const TableId table : kObjectTables) {
    for (RangeScan scan(kv_, register_store_prefix(table, home_)); !scan.done();) {
      if (scope.stop_requested()) co_return fail(ErrorCode::kCancelled);
      CO_TRY(const RangeScan::Page page, co_await scan.next(kProfileRowsAtOnce));
      for (const RangeScan::Row& row : page) {
        CO_TRY_STATUS(co_await add_row(table, row.value));
      }
      if (copies_.is_full()) co_await copies_.tell();
      if (!scan.done()) co_await loop_.yield();
    }
  }
  size_t seen = 0;
  for (auto& one : profiles_) {
    CO_TRY(const std::vector<std::string> classes,
           co_await kv_.read([&] { return copies_.of(home_, one.first); }));
    for (const std::string& name : classes) one.second.add(classes_.profile_of(name), 0);
    if (++seen % kProfileRowsAtOnce == 0) co_await loop_.yield();
  }
  co_return Status();
}

}  // namespace covey
