#include "store/block/block_loads.h"

#include <algorithm>

#include "store/block/block_rows.h"
#include "store/block/coded_rows.h"

namespace covey {

Task<bool> load_blocks(const BlockIndex& index, PartitionId home, std::vector<BlockId> ids) {
  return index.kv().load([&index, home, ids = std::move(ids)] {
    const auto load = [&](const BlockId& id) {
      const BlockKey key{home, id};
      (void)index.has(key), (void)index.kv().get(block_row_key(TableId::kBlockRepairs, key));
    };
    for (const BlockId& id : ids) {
      load(id), (void)index.refused(id.version);
      const CodedRows coded = read_coded_rows(index.kv(), home, id.version);
      for (const BlockId& data : data_of(id)) {
        if (data != id) load(data);
        for (const ErasureCode code : kErasureCodes)
          if (data.index < coded.blocks(code))
            std::ranges::for_each(Stripe::of_data(data, code, coded.blocks(code)).blocks(), load);
      }
    }
  });
}

Task<bool> load_block(const BlockIndex& index, BlockKey key) {
  return load_blocks(index, key.home, {key.id});
}

Task<void> load_version(const BlockIndex& index, PartitionId home, VersionId version) {
  for (const TableId table :
       {TableId::kBlockIndex, TableId::kCoded, TableId::kCodedWide, TableId::kCopyClasses}) {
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
