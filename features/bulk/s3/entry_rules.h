// EntryRules: turns an entry of an archive into the PUT that its sender could have made.
#pragma once

#include <string>

#include "features/bulk/tar/tar_reader.h"
#include "s3gw/ops/call.h"

namespace covey {

class EntryRules {
 public:
  // Checks the request's own headers, and removes those that describe only the archive.
  // `call` outlives the result.
  static Task<Result<EntryRules>> of(Call& call);

  // Empty: the entry is a directory that is not stored.
  std::string key_of(const TarEntry& entry) const;
  // `entry` outlives the task. Errors: kDenied, and those of a PUT's key and headers.
  Task<Result<PutRequest>> authorize_entry(const TarEntry& entry, std::string key) const;
  // Whether the sender has asked to skip entries that fail in this way.
  bool ignores(const Error& error) const;

 private:
  explicit EntryRules(Call& call) : call_(&call) {}

  Call* call_;
  std::string prefix_;
  bool ignores_directories_ = false, ignores_errors_ = false;
  PutRequest shared_;  // for entries without headers of their own
};

}  // namespace covey
