// Buckets: what S3 does to buckets themselves. Each is one register. A change of its settings
// fences the older ones out before it completes (bucket_register.h), so that no request goes on
// under them. Beside the errors named here: those of ObjectStore.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

class BucketDirectory;
class BucketRegister;
class MergedRows;
class Registers;
class Topology;
struct RangeQuery;
namespace rows {
class BucketRow;
}

struct NewBucket {
  std::string name, owner, region;
  Consistency consistency = Consistency::kStrong;
  std::map<std::string, std::string> settings;  // as BucketState's
  WallTime created;                             // 0: now
};

// How new a bucket's settings must be. Cached settings may be seconds old, but replicas refuse
// every operation on keys under an old generation, and it is repeated under the new one. kNow reads
// the register.
enum class Freshness { kCached, kNow };

class Buckets {
 public:
  // Everything outlives it. `available`: nullptr where no bucket can be made available.
  Buckets(Runtime runtime, Registers& registers, const Topology& topology, MergedRows* available,
          BucketDirectory& directory, BucketRegister& bucket_register)
      : runtime_(runtime),
        registers_(registers),
        topology_(topology),
        available_(available),
        directory_(directory),
        bucket_register_(bucket_register) {}

  // kBucketAlreadyOwnedByYou, kBucketAlreadyExists. The gateway checks the rules for names.
  Task<Result<BucketRef>> create(NewBucket bucket, TimePoint deadline);
  Task<Result<BucketRef>> find(std::string name, TimePoint deadline,
                               Freshness freshness = Freshness::kCached,
                               ReadMode mode = ReadMode::kQuorum);
  // The cached state of a strong bucket, if find() would have to ask another site. Else nullptr.
  BucketRef expired(const std::string& name) const;
  // Whether this site has a replica of the bucket's row, and that replica has this state.
  Task<bool> is_current_at_site(BucketRef state);
  Task<Status> remove(std::string name, TimePoint deadline);  // kBucketNotEmpty
  // Every bucket, by name.
  Task<Result<std::vector<BucketRef>>> all(TimePoint deadline);
  // From this node's memory.
  std::vector<BucketRef> all_available() const;
  // Replaces one setting (nullopt: removes it) or a grant. When it completes, replicas refuse
  // requests under older generations.
  Task<Result<BucketRef>> set(std::string name, std::string setting,
                              std::optional<std::string> value, TimePoint deadline);
  // Likewise for several settings at once. `change` gets the newest ones, maybe more than once. Its
  // error is the result, and nothing is written then.
  using SettingsChange = std::function<Status(std::map<std::string, std::string>& settings)>;
  Task<Result<BucketRef>> change_settings(std::string name, SettingsChange change,
                                          TimePoint deadline);
  Task<Result<BucketRef>> grant(std::string name, std::string user, Grant grant,
                                TimePoint deadline);
  // Makes `user` the owner. The old owner loses the owner's rights. The owners of objects do not
  // change.
  Task<Result<BucketRef>> give(std::string name, std::string user, TimePoint deadline);

  // Runs before an available bucket is created. It sets up what a site needs to write alone.
  std::function<Task<Status>(TimePoint deadline)> prepare_available;

 private:
  // Raises the generation over what `edit` makes of the row; again if somebody else was faster.
  using BucketEdit = std::function<Status(rows::BucketRow&)>;
  Task<Result<BucketRef>> edit(std::string name, BucketEdit edit, TimePoint deadline);
  Task<Status> delete_available(std::string name, rows::BucketRow row, TimePoint deadline);
  Task<Result<bool>> shard_is_empty(RangeQuery query, TimePoint deadline);
  Task<Result<bool>> is_empty(std::string name, rows::BucketRow row, TimePoint deadline);

  Runtime runtime_;
  Registers& registers_;
  const Topology& topology_;
  MergedRows* available_;
  BucketDirectory& directory_;
  BucketRegister& bucket_register_;
};

}  // namespace covey
