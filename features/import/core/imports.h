// Imports: what the gateway and the admin API ask of the import from another store. Any node
// answers for the whole cluster. docs/guide/migration.md says what users may rely on.
//
// Errors, beside those named: kUnavailable; kNotFound (there is no import). Each message says what
// to do.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "features/import/core/import_table.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

struct ImportStatus {
  ImportRef import;         // it has the secret key
  rows::ImportState state;  // about a second old; all zero until a node has taken the import
};

// One step of a comparison of both stores.
struct ImportCheck {
  // Of which versions the details are compared: metadata, tags, locks and a range of the bytes.
  enum class Depth : uint8_t { kListings, kSample, kAll };
  // What would be lost with the old store.
  enum class Risk : uint8_t {
    kNone,     // only the old store lacks something
    kMissing,  // a version that is not here. A client may have removed it without a trace
    kLoss,     // any other data
  };
  struct Difference {
    std::string bucket, key;
    std::string version_id;  // empty: the key as a whole
    std::string what;        // for people: "missing here", "the ETag differs"
    Risk risk = Risk::kLoss;
  };
  std::vector<Difference> differences;
  uint64_t versions = 0;      // that were compared in this step
  uint64_t old_versions = 0;  // of those: the old store has them, or had them at the switch
  uint64_t details = 0;       // versions whose metadata, tags and locks were compared
  uint64_t bodies = 0;        // versions of which a range of the bytes was compared
  uint64_t unsampled = 0;     // versions whose details only Depth::kAll compares
  std::string next;           // the cursor of the next step; empty: this was the last
};

class Imports {
 public:
  virtual ~Imports() = default;

  // What this node knows now. Null: there is no import.
  virtual ImportRef current() const = 0;

  // The id that start() would give it. It asks the old store for its buckets. Errors:
  // kNotImplemented (the cluster's level), kAlreadyExists (another import, a link of its name, a
  // bucket that exists here), kInvalid (the old store does not answer, refuses, or lacks a bucket
  // that is named).
  virtual Task<Result<std::string>> may_start(rows::ImportRow import, TimePoint deadline) = 0;
  // Sets `name`, `id`, `created_ms`, `action` and `attempt`. It continues an import whose start got
  // no clear answer. REQUIRES: `owner` exists. Errors: as may_start().
  virtual Task<Status> start(rows::ImportRow import, TimePoint deadline) = 0;
  // Replaces ImportRow::old and ImportRow::fast: to pause, to resume, for another pace or key.
  virtual Task<Status> adjust(ImportRef before, rows::LinkRow old, bool fast,
                              TimePoint deadline) = 0;

  // Stores the request, and returns its number. The request was carried out or refused when
  // ImportState::answered has reached that number. After FINISH and CANCEL there is no import then.
  //
  //   action   allowed in       done when
  //   COPY     NAMES, FOLLOWING at once: it takes PREPARE back
  //   PREPARE  FOLLOWING        users, settings and names have caught up
  //   SWITCH   after PREPARE    the buckets are open. Refused if the old store fails or goes on
  //                             changing for a minute, or, without `force`, if keys have failed
  //   FINISH   OPEN             Refused while bodies are missing, or while a check does not show
  //                             that all data of the old store is here, unless `force`
  //   BACK     OPEN             the buckets are closed, and the old store has the last writes. If
  //                             it does not get them within a minute, the buckets open again and
  //                             the request is refused, unless `force`
  //   CANCEL   NAMES, FOLLOWING, CLOSED
  //                             the imported versions are removed, and the buckets that are empty
  //
  // Errors: kInvalid (not in this phase).
  virtual Task<Result<uint64_t>> request(rows::ImportRow::Action action, bool force,
                                         TimePoint deadline) = 0;
  virtual Task<Result<ImportStatus>> status(TimePoint deadline) = 0;
  // `cursor`: ImportCheck::next; empty at first. A step takes some seconds.
  virtual Task<Result<ImportCheck>> check(std::string cursor, ImportCheck::Depth depth,
                                          TimePoint deadline) = 0;

  // For a client's request to a bucket that is `closed`: its newest state, once that is open.
  // During a switch it waits for that. Errors: kUnavailable (it stays closed), kNoSuchBucket.
  virtual Task<Result<BucketRef>> wait_until_open(BucketRef bucket) = 0;
};

}  // namespace covey
