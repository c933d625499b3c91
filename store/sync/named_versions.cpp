#include "store/sync/named_versions.h"

#include "proto/rows.pb.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/register/entry.h"
#include "store/sync/named_blocks.h"

namespace covey {
namespace {

Status add_garbage(Kv& kv, PartitionId home, const NamedBlocks& names, NamedBlocks::Some& some) {
  auto found = kv.scan(table_begin(TableId::kGarbage), table_end(TableId::kGarbage));
  for (; found->valid(); found->next()) {
    rows::GarbageRow garbage;
    std::string_view value = found->value();
    if (!garbage.ParseFromArray(value.data(), static_cast<int>(value.size())))
      return fail(ErrorCode::kCorrupt, "a garbage row does not decode");
    if (garbage.partition() != home) continue;
    NamedData data;
    add_named(garbage, data);
    TRY_STATUS(names.add(data, some));
  }
  return found->status();
}

}  // namespace

// A block reference keeps the data of its source. Where neither it nor anything else here tells
// which parts of a multipart source those are, every part may be.
Status add_referenced(Kv& kv, SegmentStore& segments, PartitionId home,
                      const std::vector<SuspectVersion>& suspects, std::set<VersionId>& names) {
  std::set<VersionId> owners;  // of references that do not say which versions they keep
  std::string prefix = register_store_prefix(TableId::kBlockRefs, home);
  auto rows = kv.scan(prefix, prefix_end(prefix));
  for (; rows->valid(); rows->next()) {
    TRY(EntryView entry, view_entry(rows->value()));
    auto owner =
        VersionId::from_bytes(rows->key().substr(prefix.size()).substr(0, VersionId::kSize));
    if (entry.tombstone || !owner) continue;
    std::vector<VersionId> told = referenced_versions(entry.row);
    names.insert(*owner);
    names.insert(told.begin(), told.end());
    if (told.empty()) owners.insert(*owner);
  }
  TRY_STATUS(rows->status());
  rows.reset();
  bool unknown = false;
  for (const VersionId& owner : owners) {
    NamedBlocks::Some some;
    TRY_STATUS(NamedBlocks(kv, home).add({{}, {{owner, 0}}, false}, some));
    for (const NamedBlocks::Named& one : some.blocks) names.insert(one.id.version);
    bool told = !some.blocks.empty() || segments.index().first_of(home, owner).has_value();
    unknown = unknown || !told;
  }
  if (!unknown) return {};
  for (const SuspectVersion& one : suspects) {
    if (one.part) names.insert(one.version);
  }
  return {};
}

Task<Result<std::set<VersionId>>> named_versions(Loop& loop, Kv& kv, SegmentStore& segments,
                                                 PartitionId home,
                                                 std::vector<SuspectVersion> suspects) {
  std::set<VersionId> wanted, names;
  for (const SuspectVersion& one : suspects) wanted.insert(one.version);
  bool unclear = false;
  auto take = [&](const NamedBlocks::Some& some) {
    unclear = unclear || some.unclear;
    for (const NamedBlocks::Named& one : some.blocks)
      if (wanted.contains(one.id.version)) names.insert(one.id.version);
    for (const VersionId& object : some.objects)
      if (wanted.contains(object)) names.insert(object);
  };
  NamedBlocks rows(kv, home);
  while (!rows.done()) {
    CO_TRY(NamedBlocks::Some some, co_await rows.read_next());
    take(some);
    co_await loop.yield();
  }
  // A row leaves its table for the garbage in one step, so this comes after.
  co_await kv.load_rows(table_begin(TableId::kGarbage), table_end(TableId::kGarbage));
  NamedBlocks::Some displaced;
  std::set<VersionId> referenced;
  auto look_ups = [&]() -> Status {
    displaced = {}, referenced.clear();
    TRY_STATUS(add_garbage(kv, home, rows, displaced));
    return add_referenced(kv, segments, home, suspects, referenced);
  };
  CO_TRY_STATUS(co_await kv.read(look_ups));
  take(displaced);
  names.merge(referenced);
  co_return unclear ? std::move(wanted) : std::move(names);
}

}  // namespace covey
