// The keys of rows about one block (the index, debts, repairs): u8 table | u16 home | version | u32
// index. Integers are big-endian, so the rows of one home stand together (formats/segment.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "store/block/blocks.h"
#include "store/meta/keyspace.h"

namespace covey {

std::string block_row_prefix(TableId table, PartitionId home);
std::string block_row_key(TableId table, const BlockKey& block);
// The same without an index: of a row about a version, or what its blocks' keys begin with.
std::string version_row_key(TableId table, PartitionId home, const VersionId& version);
// nullopt: no such key (that of another table has the same shape).
std::optional<BlockKey> decode_block_row_key(std::string_view key);

}  // namespace covey
