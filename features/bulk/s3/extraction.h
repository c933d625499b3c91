// Extraction: the passes over one archive. Loop thread only.
#pragma once

#include <string>
#include <unordered_set>

#include "base/async/scope.h"
#include "features/bulk/s3/entry_batches.h"
#include "features/bulk/s3/entry_rules.h"

namespace covey {

class Extraction {
 public:
  enum class Pass : uint8_t {
    kPreview,  // checks the first entry of an archive that is still arriving
    kCheck,
    kStore,
  };
  // Everything outlives it.
  Extraction(Call& call, const EntryRules& rules, const ArchiveSpool& spool, Pool& pool)
      : call_(call), rules_(rules), spool_(spool), pool_(pool) {}

  // An error names its entry, and says how many objects were stored.
  Task<Status> run(Pass pass);
  uint64_t stored() const { return stored_; }
  uint64_t skipped() const { return skipped_; }

 private:
  static constexpr size_t kWindowMin = 8;

  Task<Status> read_entries(EntryBatches& batches, Pass pass);
  Status check_connection();
  bool must_wait(const std::string& key) const;
  Task<void> store(EntryBatches& batches, LoadedEntry entry, PutRequest request);
  void fail_entry(const std::string& key, const Error& error);

  Call& call_;
  const EntryRules& rules_;
  const ArchiveSpool& spool_;
  Pool& pool_;
  Scope writes_;
  Event write_ended_;
  std::unordered_set<std::string> keys_in_flight_;
  size_t bytes_in_flight_ = 0, window_ = 4 * kWindowMin;
  uint64_t stored_ = 0, skipped_ = 0;
  bool any_authorized_ = false;
  std::optional<TimePoint> abandon_at_;
  Status status_;
  std::string failed_key_;
};

}  // namespace covey
