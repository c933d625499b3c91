#include "store/block/coverage.h"

#include <algorithm>

#include "base/core/codec.h"
#include "store/block/block_loads.h"
#include "store/block/block_rows.h"

namespace covey {
namespace {

std::optional<CodedRow> decode_coded_row(std::string_view bytes) {
  Reader r(bytes);
  CodedRow row;
  row.pairs = r.u32(), row.cut = r.u8() == 1;
  return r.done() ? std::optional(row) : std::nullopt;
}

}  // namespace

bool Coverage::is_possible() const {
  const auto state = topology_.layout();
  return state && state->current.has_columns();
}

std::optional<uint8_t> Coverage::column(PartitionId home) const {
  return is_possible() ? column_of(*topology_.layout(), home, topology_.self()) : std::nullopt;
}

void Coverage::keeper_first(const BlockKey& key, std::vector<NodeId>& nodes) const {
  const auto state = topology_.layout();
  std::stable_partition(nodes.begin(), nodes.end(), [&](const NodeId& node) {
    return topology_.alive(node) && column_of(*state, key.home, node) == column_of(key.id);
  });
}

std::optional<CodedRow> Coverage::row(PartitionId home, const VersionId& version) const {
  const auto stored = kv_.get(version_row_key(TableId::kCoded, home, version));
  return stored && *stored ? decode_coded_row((*stored)->bytes) : std::nullopt;
}

void Coverage::remember(WriteBatch& batch, PartitionId home, const VersionId& version,
                        CodedRow row) {
  std::string value;
  Writer w(value);
  w.u32(row.pairs), w.u8(row.cut ? 1 : 0);
  batch.put(version_row_key(TableId::kCoded, home, version), std::move(value));
}

void Coverage::forget(WriteBatch& batch, PartitionId home, const VersionId& version) {
  batch.erase(version_row_key(TableId::kCoded, home, version));
}

Result<std::vector<std::pair<VersionId, CodedRow>>> Coverage::rows(PartitionId home,
                                                                   std::optional<VersionId> after,
                                                                   size_t limit) const {
  std::vector<std::pair<VersionId, CodedRow>> found;
  const std::string prefix = block_row_prefix(TableId::kCoded, home);
  auto row = kv_.scan(after ? version_row_key(TableId::kCoded, home, *after) + '\0' : prefix,
                      block_row_prefix(TableId::kCoded, home + 1));
  for (; row->valid() && found.size() < limit; row->next()) {
    const auto version = VersionId::from_bytes(row->key().substr(prefix.size()));
    const std::optional<CodedRow> coded = decode_coded_row(row->value());
    if (version && coded) found.emplace_back(*version, *coded);
  }
  TRY_STATUS(row->status());
  return found;
}

bool Coverage::is_cut(const BlockKey& key) const {
  const std::optional<CodedRow> coded =
      is_possible() ? row(key.home, key.id.version) : std::nullopt;
  return coded && coded->cut && pair_of(key.id) < coded->pairs;
}

std::vector<BlockId> Coverage::lacking(const BlockKey& key) const {
  auto in = [&key](uint8_t column) { return block_of(key.id.version, pair_of(key.id), column); };
  auto missing = [&](std::vector<BlockId> ids) {
    std::erase_if(ids, [&](const BlockId& id) { return index_.has({key.home, id}); });
    return ids;
  };
  const bool cut = is_cut(key);
  const std::optional<uint8_t> own = cut ? column(key.home) : std::nullopt;
  if (!cut && !is_xor(key.id)) return missing({key.id});
  std::vector<BlockId> data = missing({in(0), in(1)});
  return own && !data.empty() ? missing({in(*own)}) : data;
}

bool Coverage::has_column(PartitionId home, const VersionId& version, uint32_t pairs,
                          uint8_t column) const {
  for (uint32_t pair = 0; pair < pairs; ++pair)
    if (!index_.has({home, block_of(version, pair, column)})) return false;
  return true;
}

// Who has all copies needs none, and may just have got them back. Some blocks may be here already:
// other nodes bring what they owe.
Task<Status> Coverage::adopt(PartitionId home, std::vector<BlockList::Item> cut) {
  for (const BlockList::Item& one : cut) co_await load_version(index_, home, one.id.version);
  WriteBatch batch;
  for (const BlockList::Item& one : cut) {
    const VersionId& version = one.id.version;
    const std::optional<CodedRow> own = row(home, version);
    if (one.bytes == 0 || (own && own->cut) || index_.refused(version)) continue;
    if (!has_column(home, version, one.bytes, 0) || !has_column(home, version, one.bytes, 1))
      remember(batch, home, version, {one.bytes, true});
  }
  if (batch.empty()) co_return Status();
  co_return co_await kv_.write(std::move(batch));
}

}  // namespace covey
