// What MinIO's `export-iam` holds. Pure.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/core/limits.h"
#include "base/core/result.h"

namespace covey {

inline constexpr size_t kMinioExportBytesMax = 32 * kMiB;  // packed, and unpacked

struct MinioExport {
  struct User {
    std::string secret;
    bool enabled = false;
    std::vector<std::string> policies;
  };
  struct Group {
    bool enabled = false;
    std::vector<std::string> members, policies;
  };
  struct ServiceAccount {
    std::string secret, parent;
    bool enabled = false;
    std::optional<std::string> policy;          // nullopt: it has all rights of its parent
    std::optional<WallTime> ends = WallTime{};  // 0: never; nullopt: the date cannot be read
    bool lacks_expiry = false;                  // MinIO has to be asked for `ends`
    std::vector<std::string> groups;            // it has their policies, whatever its parent has
    std::string refusal;  // why it cannot come, as the start of a sentence; else empty
  };
  // All by their names. The name of a user or a service account is its access key.
  std::map<std::string, std::string> policies;  // documents
  std::map<std::string, User> users;
  std::map<std::string, Group> groups;
  std::map<std::string, ServiceAccount> service_accounts;
  std::vector<std::string> outsiders;  // users and groups of LDAP or OpenID who have policies
};

// Errors: kInvalid. A part that is missing is an error too: it must not look as if MinIO had lost
// its users.
Result<MinioExport> read_minio_export(std::string_view archive);

// The field "expiration" as ServiceAccount::ends.
std::optional<WallTime> minio_expiry(const nlohmann::json& date);

}  // namespace covey
