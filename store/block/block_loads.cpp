#include "store/block/block_loads.h"

#include "store/block/block_rows.h"
#include "store/block/pairs.h"

namespace covey {

Task<bool> load_blocks(const BlockIndex& index, PartitionId home, std::vector<BlockId> ids) {
  return index.kv().load([&index, home, ids = std::move(ids)] {
    for (const BlockId& id : ids) {
      for (uint8_t column = 0; column <= kXorColumn; ++column) {
        const BlockKey key{home, block_of(id.version, pair_of(id), column)};
        (void)index.has(key), (void)index.kv().get(block_row_key(TableId::kBlockRepairs, key));
      }
      (void)index.refused(id.version);
      (void)index.kv().get(version_row_key(TableId::kCoded, home, id.version));
    }
  });
}

Task<bool> load_block(const BlockIndex& index, BlockKey key) {
  return load_blocks(index, key.home, {key.id});
}

Task<void> load_version(const BlockIndex& index, PartitionId home, VersionId version) {
  for (const TableId table : {TableId::kBlockIndex, TableId::kCoded, TableId::kCopyClasses}) {
    std::string prefix = version_row_key(table, home, version);
    std::string end = prefix + std::string(VersionId::kSize + 1, '\xff');
    co_await index.kv().load_rows(std::move(prefix), std::move(end));
  }
  co_await index.kv().load([&] { (void)index.refused(version); });
}

Task<Result<std::optional<BlockPlace>>> read_place(const BlockIndex& index, BlockKey key) {
  return index.kv().read([&index, key] { return index.find(key); });
}

Task<Result<std::vector<BlockIndex::Listed>>> read_places(const BlockIndex& index, PartitionId home,
                                                          std::optional<BlockId> after,
                                                          size_t limit, bool with_missing) {
  return index.kv().read([=, &index] { return index.list(home, after, limit, with_missing); });
}

bool has_warm_place(const BlockIndex& index, const BlockKey& key) {
  bool here = false;
  return index.kv().is_loaded([&] { here = index.has(key); }) && here;
}

}  // namespace covey
