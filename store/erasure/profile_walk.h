// ProfileWalk: reads this replica's objects of one partition, and says which profile each version's
// blocks should have. The rows may be behind. That is safe: a wanted profile only starts work, and
// coder.h decides what may go.
//
// Loop thread only.
#pragma once

#include <map>

#include "store/erasure/copy_classes.h"
#include "store/erasure/plan.h"
#include "store/meta/keyspace.h"

namespace covey {

namespace rows {
class Extent;
}

using WantedProfiles = std::map<VersionId, WantedProfile>;

class ProfileWalk {
 public:
  // Fills in the versions that `profiles` has. `tells`: it also tells other partitions of copies.
  ProfileWalk(Loop& loop, Kv& kv, const StorageClasses& classes, CopyClasses& copies,
              PartitionId home, WantedProfiles& profiles, bool tells)
      : loop_(loop),
        kv_(kv),
        classes_(classes),
        copies_(copies),
        home_(home),
        profiles_(profiles),
        tells_(tells) {}

  // Errors: kCorrupt, kIo, kCancelled (`scope` stops).
  Task<Status> run(const Scope& scope);

 private:
  Task<Status> add_row(TableId table, std::string_view stored);
  Task<Status> add_object(std::string_view row, bool available);
  void add_extent(const rows::Extent& extent, const std::string& storage_class,
                  StorageProfile profile);

  Loop& loop_;
  Kv& kv_;
  const StorageClasses& classes_;
  CopyClasses& copies_;
  const PartitionId home_;
  WantedProfiles& profiles_;
  const bool tells_;
};

}  // namespace covey
