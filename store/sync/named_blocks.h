// NamedBlocks: what the rows of a partition name, as this replica has them: blocks, and objects
// whose attachments they need (store/objects/tables/named_data.h). Only blocks that are at home in
// the partition: what a copy uses of another one is that one's care.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "store/block/blocks.h"
#include "store/meta/kv.h"
#include "store/meta/table_traits.h"
#include "store/objects/tables/named_data.h"

namespace covey {

class NamedBlocks {
 public:
  struct Position {
    size_t table = 0;   // in kNamingTables
    std::string after;  // the last key looked at in that table
  };
  NamedBlocks(Kv& kv, PartitionId partition) : kv_(kv), partition_(partition) {}
  NamedBlocks(Kv& kv, PartitionId partition, Position from)
      : kv_(kv), partition_(partition), at_(std::move(from)) {}

  struct Named {
    BlockId id;
    uint64_t bytes = 0;         // at most
    bool is_committed = false;  // only of a body: its head is
  };
  struct Some {
    std::vector<Named> blocks;
    std::vector<Named> bodies;  // inline ones that may have become blocks (body_mover.h)
    std::vector<VersionId> objects;
    // Something that may name any block cannot be read: a row does not decode, or a manifest is
    // not here.
    bool unclear = false;
    bool of_objects = false;  // the rows are objects, not uploads or their parts
  };
  // What the next rows name, a bounded number of them, perhaps nothing; done() says when no row is
  // left. A block may come more than once. Errors: kCorrupt, kIo.
  Result<Some> next();
  // The same through Kv::read.
  Task<Result<Some>> read_next();
  // As next(), of the rows at the first of these places (merkle.h). Sets `count` to their number.
  Result<Some> at(const std::set<std::string>& places, size_t& count) const;
  bool done() const { return at_.table == kNamingTables.size(); }
  const Position& position() const { return at_; }
  // Adds what `data` names, and its objects' manifests. Errors: kIo.
  Status add(const NamedData& data, Some& some) const;

 private:
  Status add_row(TableId table, std::string_view stored, Some& some) const;

  Kv& kv_;
  PartitionId partition_;
  Position at_;
};

}  // namespace covey
