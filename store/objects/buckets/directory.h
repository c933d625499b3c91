// BucketDirectory: finds buckets by name and remembers them. What is remembered may be one
// generation old: every request made under it carries the generation, and replicas refuse an older
// one (kStale), upon which the caller asks again with Freshness::kNow. That a bucket does not exist
// is never remembered. Available buckets are found in a control table first, which is on every
// node.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/model/requests.h"
#include "store/objects/tables/keys.h"
#include "store/register/registers.h"
#include "store/table/control.h"

namespace covey {

namespace rows {
class BucketRow;
}

// Conditions on writes need one order of a key's writes: available buckets have none.
Status check_conditions_allowed(const BucketState& bucket, const Conditions& conditions);

// `partitions`: of the layout.
BucketRef bucket_from_row(std::string name, const rows::BucketRow& row, uint32_t partitions);

class BucketDirectory {
 public:
  // `control` (nullptr: there are no available buckets) holds the settings of available buckets on
  // every node, so that a site that is cut off knows them.
  BucketDirectory(Runtime runtime, Registers& registers, const Topology& topology,
                  ControlTables* control)
      : runtime_(runtime), registers_(registers), topology_(topology), control_(control) {}

  // A stale state is returned only of a bucket that allows it.
  Task<Result<BucketRef>> find(std::string name, Freshness freshness, TimePoint deadline,
                               ReadMode mode = ReadMode::kQuorum);
  // As in Buckets.
  BucketRef expired(const std::string& name) const;
  Task<bool> is_current_at_site(BucketRef state);
  // The row itself, from the register: for changes.
  Task<Result<rows::BucketRow>> row(std::string name, TimePoint deadline);
  // The state that the row describes: the one that is known already if nothing changed.
  BucketRef remember(const std::string& name, const rows::BucketRow& row);
  // Tells every node of an available bucket, as its register says it is. Errors: kUnavailable (it
  // is stored here and will spread).
  Task<Status> publish(std::string name, rows::BucketRow row, TimePoint deadline);
  Task<Status> withdraw(std::string name, TimePoint deadline);
  std::vector<BucketRef> all_published() const;
  void forget(const std::string& name) { known_.erase(name); }

 private:
  bool may_allow_stale(const std::string& name) const;
  // Remembers what was read.
  Result<rows::BucketRow> row_of(const std::string& name, Result<ReadResult> found);
  Task<Result<ReadResult>> read(const std::string& name, ReadMode mode, TimePoint deadline);
  std::optional<rows::BucketRow> published(const std::string& name) const;
  struct Known {
    BucketRef state;
    TimePoint read;
  };
  Runtime runtime_;
  Registers& registers_;
  const Topology& topology_;
  ControlTables* control_;
  std::unordered_map<std::string, Known> known_;
};

}  // namespace covey
