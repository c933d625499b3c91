#include "store/sync/named_blocks.h"

#include <algorithm>

#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr size_t kNamingRowsAtOnce = 64;
constexpr size_t kBlocksAtOnce = 8192;

template <class Extents>
void add_blocks(const Extents& extents, PartitionId partition, NamedBlocks::Some& some) {
  for (const rows::Extent& extent : extents) {
    auto version = VersionId::from_bytes(extent.version());
    if (!extent.inline_body().empty() || extent.home() != partition || !version ||
        extent.block_bytes() == 0 || extent.size() == 0)
      continue;
    uint64_t size = extent.block_bytes(), end = extent.offset() + extent.size();
    for (uint64_t i = extent.offset() / size; i * size < end; ++i) {
      const uint64_t compressed = compressed_bytes(extent, i);
      some.blocks.push_back({{*version, static_cast<uint32_t>(i)},
                             compressed > 0 ? compressed : std::min(size, end - i * size)});
    }
  }
}

// A head says whether it has a manifest. Looking for one would read a page far away for each
// object.
void take_without_manifest(NamedData& data, NamedBlocks::Some& some) {
  auto has_none = [](const NamedData::Object& object) { return object.chunks == 0; };
  for (const NamedData::Object& object : data.objects)
    if (has_none(object)) some.objects.push_back(object.version);
  std::erase_if(data.objects, has_none);
}

}  // namespace

Status NamedBlocks::add(const NamedData& data, Some& some) const {
  some.unclear = some.unclear || data.unclear;
  add_blocks(data.extents, partition_, some);
  for (const NamedData::Object& object : data.objects) {
    some.objects.push_back(object.version);
    const std::string manifest =
        attachment_store_key(partition_, object.version, manifest_suffix(0).substr(0, 1));
    auto rows = kv_.scan(manifest, prefix_end(manifest));
    size_t found = 0;
    for (; rows->valid(); rows->next(), ++found) {
      rows::ManifestChunk chunk;
      std::string_view value = rows->value();
      if (!chunk.ParseFromArray(value.data(), static_cast<int>(value.size()))) some.unclear = true;
      for (const auto& part : chunk.parts()) add_blocks(part.extents(), partition_, some);
    }
    TRY_STATUS(rows->status());
    if (found < object.chunks) some.unclear = true;
  }
  return {};
}

Status NamedBlocks::add_row(TableId table, std::string_view stored, Some& some) const {
  auto entry = view_entry(stored);
  if (!entry) some.unclear = true;
  if (!entry || entry->tombstone) return {};
  NamedData data;
  add_named(table, entry->row, data);
  for (const NamedData::Object& object : data.objects)
    if (object.inline_bytes > kRowBodyBytesMax)
      some.bodies.push_back({{object.version, 0}, object.inline_bytes, entry->committed});
  if (some.of_objects) take_without_manifest(data, some);
  return add(data, some);
}

Result<NamedBlocks::Some> NamedBlocks::at(const std::set<std::string>& places,
                                          size_t& count) const {
  Some some;
  count = 0;
  for (const std::string& place : places) {
    if (place[0] != places.begin()->front() || some.blocks.size() >= kBlocksAtOnce) break;
    ++count;
    const auto table = static_cast<TableId>(place[0]);
    if (traits_of(table).names == RowNames::kNothing) continue;
    some.of_objects = traits_of(table).names == RowNames::kOfHead;
    TRY(const auto stored, kv_.get(register_store_key({table, partition_, place.substr(1)})));
    if (!stored) continue;
    TRY_STATUS(add_row(table, stored->bytes, some));
  }
  return some;
}

Task<Result<NamedBlocks::Some>> NamedBlocks::read_next() {
  return kv_.read([this, at = at_] {
    at_ = at;
    return next();
  });
}

Result<NamedBlocks::Some> NamedBlocks::next() {
  Some some;
  if (done()) return some;
  const TableId table = kNamingTables[at_.table];
  some.of_objects = traits_of(table).names == RowNames::kOfHead;
  std::string prefix = register_store_prefix(table, partition_);
  auto rows = kv_.scan(at_.after.empty() ? prefix : at_.after + '\0', prefix_end(prefix));
  for (size_t looked = 0;
       rows->valid() && looked < kNamingRowsAtOnce && some.blocks.size() < kBlocksAtOnce;
       ++looked, rows->next()) {
    at_.after = std::string(rows->key());
    TRY_STATUS(add_row(table, rows->value(), some));
  }
  TRY_STATUS(rows->status());
  if (!rows->valid()) ++at_.table, at_.after.clear();
  return some;
}

}  // namespace covey
