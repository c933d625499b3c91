// The survey: what an import would bring, what it would not, and how long it would take. It writes
// nothing, neither here nor in the old store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "base/core/result.h"
#include "proto/import.pb.h"

namespace covey {

class Accounts;

struct Survey {
  struct Bucket {
    std::string name;
    bool versioning = false;  // enabled or suspended
    bool lock = false;
    uint64_t versions = 0;  // objects, past versions and delete markers
    uint64_t bytes = 0;
    // False: the time ran out. Both counts are lower bounds, or what a MinIO last counted itself.
    bool exact = false;
    uint64_t open_uploads = 0;  // multipart uploads, a lower bound. They do not come
  };
  struct Users {
    uint64_t users = 0, groups = 0, policies = 0, service_accounts = 0;
    std::vector<std::string> clashes;  // with what is here, for people
  };

  std::vector<Bucket> buckets;  // by name
  // Of all buckets.
  uint64_t versions = 0, bytes = 0, open_uploads = 0;
  bool exact = false;
  std::optional<Users> users;  // with ImportRow::users
  // What cannot come or will be different: sentences for people. They can have names from the old
  // store, with any bytes.
  std::vector<std::string> notes;
  // Rough, for the counts above. The bandwidth and the hours are part of it.
  uint64_t names_seconds = 0, bodies_seconds = 0;
};

// Takes at most about 10 s. It reads `old`, `minio`, `users`, `buckets`, `no_way_back` and `fast`
// of the row. `region`: this cluster's. Only on the thread of a UvLoop.
// Errors: kInvalid (the old store does not answer, refuses, or lacks a bucket that is named).
Task<Result<Survey>> survey(Runtime runtime, Accounts& accounts, std::string region,
                            rows::ImportRow import);

}  // namespace covey
