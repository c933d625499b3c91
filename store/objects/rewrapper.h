// Rewrapper: after an encryption key was rotated, puts the objects under its older versions under
// the newest one, so that nothing needs those any more. No body is written anew: each row names the
// same bytes, whose keys are sealed by the newer version (ObjectRewrapper).
//
// What is asked for, and how far it is, are rows of a control table. So every node tells how it
// goes, and when the one that does it ends another goes on where it was: the first member that is
// up. Should two do it for a moment, they do the same twice.
//
// A pass lists all versions of all objects. The last one finds nothing to do: writes that were
// under way when the key was rotated have ended by then.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "store/objects/store.h"
#include "store/table/control.h"

namespace covey {

class Rewrapper {
 public:
  // Everything outlives it. REQUIRES: `store` encrypts with `keys`.
  Rewrapper(Runtime runtime, Store& store, EncryptionKeys& keys, ControlTables& tables,
            const Topology& topology);

  // Begins it for the key of that name, or begins anew; on whichever node. Errors: kNotImplemented
  // (some members run a release that does not know it), as ControlTables::put.
  Task<Status> ask(std::string name, TimePoint deadline);

  struct Progress {
    bool running = false;
    uint64_t done = 0;             // objects and versions of objects
    uint64_t left = 0;             // that cannot be put under another version
    std::vector<std::string> why;  // of some of those
    std::string bucket;            // that it goes through
    WallTime ended;
    // It has ended, and nothing has been under an older version since.
    bool unused_since = false;
  };
  // nullopt: nobody has asked for it.
  std::optional<Progress> progress(std::string_view name) const;

  Job job();
  // Everything that was asked for, if it is this node's turn.
  Task<Status> pass(Scope& scope);

 private:
  struct Walk;
  std::vector<std::string> wished() const;  // what has not ended
  rows::RewrapRow row_of(std::string_view name) const;
  Task<Status> save(const Walk& walk);
  Task<Status> work(Scope& scope, std::string name);
  Task<Status> walk_all(Scope& scope, Walk& walk);
  Task<Status> walk_bucket(Scope& scope, Walk& walk, BucketRef bucket);
  Task<Status> rewrap_page(Walk& walk, BucketRef bucket, const ListVersionsResult& page);
  Task<Status> rewrap_one(Walk& walk, BucketRef bucket, ListedVersion version);
  Task<Status> count_uploads(Walk& walk, BucketRef bucket);
  std::string doing() const;

  Runtime runtime_;
  Store& store_;
  EncryptionKeys& keys_;
  ControlTables& tables_;
  const Topology& topology_;
};

}  // namespace covey
