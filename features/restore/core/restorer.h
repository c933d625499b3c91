// Restorer: brings the keys of a bucket back to a moment in the past, as a job.
//
// What is asked for, and how far it is, are rows of a control table. The first member that is up
// does the work, so another one goes on if that one dies. A bucket keeps its last restore.
#pragma once

#include <optional>
#include <string>

#include "base/async/jobs.h"
#include "features/restore/core/restore_walk.h"
#include "gossip/ring/topology.h"
#include "store/table/control.h"

namespace covey {

struct Restore {
  rows::RestoreRow wish;
  rows::RestoreProgressRow progress;

  bool is_running() const { return !wish.cancelled() && progress.ended_ms() == 0; }
  // The bucket that it writes to.
  const std::string& target() const { return wish.into().empty() ? wish.bucket() : wish.into(); }
};

class Restorer {
 public:
  // Everything outlives it.
  Restorer(Runtime runtime, ObjectStore& store, ControlTables& tables, const Topology& topology)
      : runtime_(runtime), store_(store), tables_(tables), topology_(topology) {}

  size_t page_versions = 1000;  // the progress is saved after so many

  // Sets the id. REQUIRES: the level is kRestoreLevel. Errors of both: kConflict (one is running,
  // or none is), as ControlTables::put.
  Task<Status> start(rows::RestoreRow wish, TimePoint deadline);
  Task<Status> cancel(std::string target, TimePoint deadline);
  // As this node knows it. nullopt: nobody has asked for one.
  std::optional<Restore> find(const std::string& target) const;

  Job job();

 private:
  std::vector<Restore> running() const;
  Task<Status> pass(Scope& scope);
  Task<Status> work(Scope& scope, Restore& restore);
  Task<Result<BucketRef>> find_bucket(std::string name, std::string id);
  Task<Status> save(const Restore& restore);
  bool is_wanted(const Restore& restore) const;

  Runtime runtime_;
  ObjectStore& store_;
  ControlTables& tables_;
  const Topology& topology_;
};

}  // namespace covey
