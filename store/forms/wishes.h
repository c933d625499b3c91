// WishWalk: reads this replica's objects of one partition, and says which form each version's
// blocks should have. The rows may be behind. That is safe: a wish only starts work, and coder.h
// decides what may go.
//
// Loop thread only.
#pragma once

#include <map>

#include "store/forms/copy_classes.h"
#include "store/forms/form_plan.h"
#include "store/meta/keyspace.h"

namespace covey {

namespace rows {
class Extent;
}

using FormWishes = std::map<VersionId, FormWish>;

class WishWalk {
 public:
  // Fills in the versions that `wishes` has. `tells`: it also tells other partitions of copies.
  WishWalk(Loop& loop, Kv& kv, const StorageClasses& classes, CopyClasses& copies, PartitionId home,
           FormWishes& wishes, bool tells)
      : loop_(loop),
        kv_(kv),
        classes_(classes),
        copies_(copies),
        home_(home),
        wishes_(wishes),
        tells_(tells) {}

  // Errors: kCorrupt, kIo, kCancelled (`scope` stops).
  Task<Status> run(const Scope& scope);

 private:
  Result<bool> read_some(TableId table, std::string& from);
  Status add_object(std::string_view row, bool available);
  void add_extent(const rows::Extent& extent, const std::string& storage_class, Form form);

  Loop& loop_;
  Kv& kv_;
  const StorageClasses& classes_;
  CopyClasses& copies_;
  const PartitionId home_;
  FormWishes& wishes_;
  const bool tells_;
};

}  // namespace covey
