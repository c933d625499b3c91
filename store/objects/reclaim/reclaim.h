// Reclaimer: gives back what no row refers to any more. Each replica reclaims its own copies, on
// its own proof.
//
// - What a replaced row referred to (the garbage rows that tables.h writes). The new row must be
//   committed, a grace for GETs and copies under way must have passed, and a quorum must show no
//   reference by a copy. A referenced row is parked (garbage_keys.h), and is judged again only when
//   this replica has no such reference any more.
// - The parts of uploads that ended, except those that the finished object or a copy of it uses.
// - Uploads that nobody finished, also those whose Complete broke off: they are aborted after a
//   week, or within minutes if their bucket was deleted.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "proto/rows.pb.h"
#include "store/block/blocks.h"
#include "store/meta/kv.h"
#include "store/objects/reclaim/due_garbage.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/version_name.h"
#include "store/register/registers.h"

namespace covey {

struct ReclaimSettings {
  Duration grace = std::chrono::minutes(10);
  Duration pause = std::chrono::seconds(30);  // between passes
  Duration upload_expiry = std::chrono::hours(24 * 7);
  Duration upload_memory =
      std::chrono::hours(24);  // how long the same Complete gets the same answer
};

class Reclaimer {
 public:
  // Everything outlives it.
  Reclaimer(Runtime runtime, Kv& kv, Registers& registers, Registers& available, Blocks& blocks,
            const Topology& topology, const GarbageClock& clock, ReclaimSettings settings);

  Job job();
  // One pass over what is old enough. Returns how many garbage rows were settled.
  Task<Result<size_t>> pass();

  struct Progress {
    uint64_t reclaimed = 0;  // versions given back since start
    uint64_t waiting = 0;    // garbage rows seen in the last pass that must wait
  };
  Progress progress() const { return progress_; }

 private:
  static constexpr Duration kStep = std::chrono::seconds(4);  // a row, read or written
  enum class Verdict { kReclaim, kForget, kWait, kPark };
  struct Manifest {
    std::string of;  // the head's version; empty: none
    bool gone = false;
    std::set<std::string> names;  // versions
  };

  // Garbage, then uploads, which look at the same manifests.
  Task<Status> whole_pass();
  // Where the rows of a garbage row's table are.
  Registers& rows_of(TableId table) { return is_available(table) ? available_ : registers_; }
  // Returns whether most rows of a full page were settled, so that the next page should not wait.
  Task<bool> settle_all(std::vector<Garbage> found);
  Task<Result<Verdict>> judge_head(rows::GarbageRow garbage, rows::HeadRow head);
  // Whether a version still exists. `head`: the register of its key.
  Task<Result<bool>> stands(RegisterKey head, VersionName name, std::string version);
  Task<Result<bool>> stands_elsewhere(RegisterKey head, rows::HeadRow lost);
  Task<Result<Verdict>> tidy(RegisterKey version);
  Task<Result<Verdict>> judge_part(rows::GarbageRow garbage, rows::PartRow part);
  Task<Status> try_settle(Garbage garbage);
  Task<Status> settle(Garbage garbage);
  static std::vector<rows::Extent> extents_of(const rows::PartRow& part) {
    return {part.part().extents().begin(), part.part().extents().end()};
  }
  // Drops the blocks these extents own and the references they hold to others' data.
  Task<Status> release(std::vector<rows::Extent> extents,
                       RefusalTerm term = RefusalTerm::kPermanent);
  Task<Result<bool>> referenced(PartitionId partition, VersionId owner);

  // reclaim_uploads.cpp
  // What becomes of a part's data now that its upload has ended: kForget where an object has it.
  Task<Result<Verdict>> judge_ended(RegisterKey upload_key, rows::UploadRow upload,
                                    std::string part_version);
  // Whether the manifest that the upload became, or was to become, names the part.
  // Whether one of the key's past versions has this id.
  Task<Result<bool>> moved_aside(RegisterKey head, std::string version);
  Task<Result<bool>> named(Registers& rows, PartitionId partition, rows::HeadRow head,
                           std::string part_version);
  Task<Status> sweep_uploads();
  // The ids of all buckets, as a quorum has them.
  Task<Result<std::set<std::string>>> bucket_ids();
  Task<Status> abort_without_bucket(std::vector<RegisterKey> open);
  Task<Status> sweep_upload(RegisterKey key, rows::UploadRow upload);
  Task<Status> abort(RegisterKey key, rows::UploadRow upload);
  // Drops the rows of parts whose upload is no more.
  Task<Status> sweep_parts();

  Runtime runtime_;
  Kv& kv_;
  Registers& registers_;
  Registers& available_;
  Blocks& blocks_;
  const Topology& topology_;
  const GarbageClock& clock_;
  ReclaimSettings settings_;
  Manifest manifest_;  // read last in this pass: mostly an upload's parts are judged in a row
  std::string next_upload_, next_part_;  // where the next sweep goes on; empty: at the beginning
  bool is_behind_ = false;               // the last pass has left garbage that is old enough
  std::string next_parked_;
  TimePoint next_parked_sweep_, next_bucket_check_;
  bool checks_buckets_ = false;  // during this sweep of all uploads
  Progress progress_;
};

}  // namespace covey
