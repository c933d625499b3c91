// Tidier: ends what links keep for a time. It forgets old graves, and in a backup it removes the
// versions that their source had removed long enough ago. Each node looks after the partitions
// whose first live replica it is. The clocks of a quorum say how much time has passed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "features/replication/core/progress.h"
#include "features/replication/core/settings.h"
#include "store/objects/store.h"

namespace covey {

class Tidier {
 public:
  struct Deps {
    Runtime runtime;
    Kv& kv;
    RegisterService& registers;
    const Topology& topology;
    Store& store;
    LinkProgress& progress;
    const LinkSettings& settings;
  };
  // Everything outlives it.
  explicit Tidier(Deps deps) : deps_(deps) {}
  Job job();

 private:
  // A grave, or a version with the date of its removal.
  struct Dated {
    RegisterKey head;
    rows::HeadRow row;
    Rank rank;
  };
  Task<Status> pass(Scope& scope);
  // Looks at some rows from the store key `next` on, and moves that; it is empty at `end`.
  Result<std::vector<Dated>> find_dated(std::string& next, const std::string& end, Duration age);
  Task<Result<bool>> has_passed(const Dated& one, Duration age);
  // Sets `skipped`, which outlives the task, if an old grave still waits for a link.
  Task<Status> forget_graves(Scope& scope, bool& skipped);
  Task<Status> forget_grave(Dated grave);
  Task<Status> look_after_backups(Scope& scope);
  Task<Status> look_after_backup(Scope& scope, BucketRef bucket, TableId table,
                                 PartitionId partition);
  Task<Status> remove_version(BucketRef bucket, Dated version);

  Deps deps_;
  TimePoint graves_after_;
  uint32_t grave_retries_ = 0;
  std::map<BucketId, TimePoint> backups_after_;
};

}  // namespace covey
