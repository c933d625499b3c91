// What a node needs of STS and IAM, to have them served.
#pragma once

#include <memory>

#include "s3gw/ops/gateway.h"

namespace covey {

class OidcKeys;

struct IamDeps {
  // All of them outlive the API.
  Accounts& accounts;
  OidcKeys& oidc;
  Users& users = accounts.users();
  const UserPolicies& policies = accounts.policies();
  const Iam& iam = accounts.iam();
  SessionKeys& session_keys = accounts.session_keys();
};
std::unique_ptr<ServiceApi> make_iam_api(IamDeps deps);

}  // namespace covey
