// Users and access keys: a control table on every node. Secrets are sealed under a key derived from
// the cluster secret.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/result.h"

namespace covey {

struct KeyTerms;  // key_terms.h

inline constexpr const char* kKeyTable = "keys";
// Its name sorts after "keys", so that a node that catches up sees a disabled key's deletion first.
inline constexpr const char* kDisabledKeyTable = "keys-disabled";
inline constexpr const char* kQuotaTable = "user-quotas";

struct AccessKey {
  std::string access_key;    // "CV" + 18 characters, or imported
  std::string secret_key;    // plain, in memory only
  std::string user_id;       // Owner.ID: 64 hex digits unless given at creation
  std::string display_name;  // Owner.DisplayName
  bool create_buckets = true;
  WallTime created;
  std::shared_ptr<const KeyTerms> terms;  // null: none
  // Rises with each new secret. A session is valid only under the version that requested it.
  uint64_t secret_version = 0;
};

inline std::unexpected<Error> key_not_found(const std::string& access_key) {
  return fail(ErrorCode::kNotFound, "access key " + access_key + " does not exist");
}

class Users {
 public:
  virtual ~Users() = default;
  virtual std::optional<AccessKey> find(std::string_view access_key) const = 0;
  virtual std::optional<std::string> display_name(std::string_view user_id) const = 0;
  virtual std::vector<AccessKey> list() const = 0;
  // Afterwards what is not found was not there when this was called. Before anybody is refused
  // because a key is unknown or another. Errors: kUnavailable (the other nodes do not answer).
  virtual Task<Status> confirm(TimePoint deadline) = 0;
};

}  // namespace covey
