// SsoLogin: the node's part of a sign-in by OpenID Connect's code flow with PKCE. The browser keeps
// the state and the verifier, so any node can finish what another one has begun. Anybody may ask.
// Source: OpenID Connect Core 1.0, section 3.1; RFC 7636.
#pragma once

#include "admin/core.h"
#include "remote/web_fetch.h"
#include "s3gw/iam/oidc.h"

namespace covey {

class SsoLogin {
 public:
  // Everything outlives it.
  SsoLogin(AdminRegistry& admin, const AdminCore& core, WebFetch& web, OidcKeys& oidc);

 private:
  struct Provider {
    SsoTable::Ref row;
    OidcEndpoints endpoints;
  };
  Task<Result<api::SsoStart>> begin();
  // Errors: kDenied only for somebody whom the provider has vouched for; kInvalid, kUnavailable,
  // kOverloaded.
  Task<Result<api::SsoSession>> finish(api::SsoCode request);
  Task<Result<Provider>> find_provider();
  // The claims of the person who got this code.
  Task<Result<Jwt>> redeem(Provider provider, api::SsoCode request);
  Task<Status> check_token(SsoTable::Ref row, Jwt token, std::string nonce);
  Task<Status> add_userinfo(std::string url, std::string access_token, Jwt& token);

  const AdminCore core_;
  WebFetch& web_;
  OidcKeys& oidc_;
  int redeeming_ = 0;
};

}  // namespace covey
