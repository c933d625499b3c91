// SsoTable: the OpenID Connect provider through which people sign in to the console.
#pragma once

#include "proto/iam.pb.h"
#include "store/crypt/sealed_rows.h"

namespace covey {

inline constexpr const char* kSsoRowName = "console";
// Everybody who signs in so has a session of this role.
inline constexpr const char* kSsoRole = "covey-sso";
// The same in each cluster, so that a cluster file can give it buckets before it is made.
inline constexpr const char* kSsoRoleId =
    "3ecd57d67f0e4a56a84d328f8ef813a48953d55607552bc30a419399b090cf6c";

class SsoTable final : public SealedRows<rows::SsoRow> {
 public:
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  SsoTable(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
      : SealedRows(tables, cluster_secrets, {"sso", "covey sso 1", "sign-on provider", 1}) {}

  // Null: single sign-on is off.
  Ref provider() const { return find(kSsoRowName); }
};

}  // namespace covey
