// BodyJob: walks over the import's buckets and fetches every far body.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "features/import/core/claims.h"

namespace covey {

class BodyJob {
 public:
  // Everything outlives it. `added`: the far versions that this term has written.
  BodyJob(const ImportTerm& term, const BucketClaims& claims, const rows::ImportCount& added)
      : term_(term), claims_(claims), added_(added) {}

  // Until the term is over.
  Task<void> run();
  // The far versions that stand now.
  Task<Result<rows::ImportCount>> count();
  void count_again() { counted_ = false; }
  // Puts its figures into the ledger. Call it every second or so.
  void report();

 private:
  struct Walk {
    std::string bucket;  // at or before the next one
    ListVersionsRequest request;
    bool done = false;
  };
  // The far versions of the next page, in `walk.request.bucket`.
  Task<Result<std::vector<ListedVersion>>> next_page(Walk& walk);
  bool has_work() const;
  Task<Status> pass();
  Task<Status> wait_for_turn();
  Task<Status> bring(OpenBucket bucket, ListedVersion version);
  Task<Result<Fetched>> try_once(OpenBucket bucket, const ListedVersion& version);

  const ImportTerm& term_;
  const BucketClaims& claims_;
  const rows::ImportCount& added_;

  bool counted_ = false;
  rows::ImportCount left_;          // of those that the last count found
  rows::ImportCount added_before_;  // when that count began
  uint64_t failed_ = 0;             // in this pass
  ImportFailures some_failed_;
  // For the speed.
  uint64_t bytes_ = 0, bodies_ = 0;
  TimePoint since_;
};

}  // namespace covey
