// SsoTable: the OpenID Connect provider through which people sign in to the console.
#pragma once

#include "proto/iam.pb.h"
#include "store/crypt/sealed_rows.h"

namespace covey {

inline constexpr const char* kSsoRowName = "console";
// Everybody who signs in so has a session of this role.
inline constexpr const char* kSsoRole = "covey-sso";

class SsoTable final : public SealedRows<rows::SsoRow> {
 public:
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  SsoTable(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
      : SealedRows(tables, cluster_secrets, {"sso", "covey sso 1", "sign-on provider", 1}) {}

  // Null: single sign-on is off.
  Ref provider() const { return find(kSsoRowName); }
};

}  // namespace covey
