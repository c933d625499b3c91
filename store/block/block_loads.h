// The look-ups of BlockIndex without blocking the loop: as Kv::load and Kv::read. `index` outlives
// each task.
#pragma once

#include <optional>
#include <vector>

#include "store/block/block_index.h"

namespace covey {

// Loads the places of these blocks and of their stripes, whether their versions are refused, and
// what Coverage and RepairQueue keep of them.
Task<bool> load_blocks(const BlockIndex& index, PartitionId home, std::vector<BlockId> ids);
Task<bool> load_block(const BlockIndex& index, BlockKey key);
// Loads the places of all blocks of the version, and what else BlockIndex::drop looks up.
Task<void> load_version(const BlockIndex& index, PartitionId home, VersionId version);

// As BlockIndex::find and BlockIndex::list.
Task<Result<std::optional<BlockPlace>>> read_place(const BlockIndex& index, BlockKey key);
Task<Result<std::vector<BlockIndex::Listed>>> read_places(const BlockIndex& index, PartitionId home,
                                                          std::optional<BlockId> after,
                                                          size_t limit, bool with_missing = false);
// As BlockIndex::has, but no if the row is cold.
bool has_warm_place(const BlockIndex& index, const BlockKey& key);

}  // namespace covey
