// OidcKeys: the public keys of OpenID Connect issuers, fetched when they are needed and kept for a
// while. A token by a key that is not known has them fetched anew, for issuers change their keys;
// not more often than every few seconds, or strangers could make a node fetch without end.
//
// Loop thread only.
// Source: OpenID Connect Discovery 1.0.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/async/task.h"
#include "base/core/result.h"
#include "s3gw/iam/jwt.h"

namespace covey {

// The answer to a GET, of at most `kFetchBytesMax`. It ends by itself: within `kPatientFetchWithin`
// if it is `patient`, else within `kFetchWithin`.
using Fetch = std::function<Task<Result<std::string>>(std::string url, bool patient)>;
inline constexpr Duration kFetchWithin = std::chrono::seconds(5);
inline constexpr Duration kPatientFetchWithin = std::chrono::seconds(20);
inline constexpr size_t kFetchBytesMax = 256 * 1024;
// Sign-ins that wait for the provider at a time: strangers must not fill a queue.
inline constexpr int kSignInsMax = 4;

// Keys that came over a plain connection could be anybody's: only this box itself is asked so.
// Errors: kInvalid.
Status check_issuer_url(std::string_view url);

// Errors: kInvalidIdentityToken and kExpiredTokenException of S3.
Status check_token_times(const Jwt& token, WallTime now);

// From an issuer's discovery document. Empty: it has none.
struct OidcEndpoints {
  std::string authorization, token, userinfo;
  bool wants_secret_in_form = false;  // the token endpoint takes no Authorization header
};

class OidcKeys {
 public:
  // `clock` outlives it.
  OidcKeys(Clock& clock, Fetch fetch) : clock_(clock), fetch_(std::move(fetch)) {}

  // Whether a key of the issuer signed the token. Errors: kUnavailable (its keys could not be
  // fetched, and none are known).
  Task<Result<bool>> has_signed(std::string issuer, Jwt token);
  // Errors: kUnavailable.
  Task<Result<OidcEndpoints>> endpoints(std::string issuer);

 private:
  struct Issuer {
    std::vector<WebKey> keys;
    OidcEndpoints endpoints;
    TimePoint fetched, tried;
    std::string why;              // the last attempt failed
    std::shared_ptr<Event> over;  // set at the end of the one under way
    bool ever_tried = false;
  };
  using IssuerRef = std::shared_ptr<Issuer>;
  IssuerRef issuer(const std::string& name);
  // `patient`: the caller cannot fall back on what is known already.
  Task<void> refresh(std::string name, bool patient);
  Task<Result<std::vector<WebKey>>> fetch_keys(std::string name, bool patient);

  Clock& clock_;
  Fetch fetch_;
  std::map<std::string, IssuerRef> issuers_;  // those that an administrator named: they are few
};

}  // namespace covey
