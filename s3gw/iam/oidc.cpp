#include "s3gw/iam/oidc.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/core/log.h"
#include "base/core/private_url.h"
#include "s3gw/errors/errors.h"
#include "s3gw/iam/json_text.h"

namespace covey {
namespace {

constexpr Duration kFresh = std::chrono::hours(1);
constexpr Duration kUsable = std::chrono::hours(24);  // while the issuer does not answer
constexpr Duration kPause = std::chrono::seconds(2);  // between attempts
constexpr size_t kUrlBytesMax = 255;
constexpr int64_t kClockSkewS = 60;  // between the issuer's clock and ours

// Unlike an issuer's URL, it may have a query. With a user name, "localhost" would not be the host.
bool is_endpoint_url(std::string_view url) {
  const std::string_view origin = url.substr(0, url.find_first_of("/?", url.find("//") + 2));
  return is_private_url(origin) && origin.find('@') == origin.npos;
}

OidcEndpoints endpoints_in(const nlohmann::json& document) {
  auto url = [&document](const char* name) {
    const std::string text = json_text(document, name);
    return is_endpoint_url(text) ? text : std::string();
  };
  OidcEndpoints found{url("authorization_endpoint"), url("token_endpoint"),
                      url("userinfo_endpoint")};
  const auto ways = document.find("token_endpoint_auth_methods_supported");
  found.wants_secret_in_form = ways != document.end() && ways->is_array() &&
                               std::count(ways->begin(), ways->end(), "client_secret_basic") == 0;
  return found;
}

bool any_signed(const std::vector<WebKey>& keys, const Jwt& token) {
  return std::any_of(keys.begin(), keys.end(), [&token](const WebKey& key) {
    const bool meant = token.key_id.empty() || key.id.empty() || key.id == token.key_id;
    return meant && is_signed_by(token, key);
  });
}

}  // namespace

Status check_issuer_url(std::string_view url) {
  if (url.find_first_of("?#@ \r\n") != url.npos || url.size() > kUrlBytesMax)
    return fail(ErrorCode::kInvalid,
                "an issuer URL must have at most 255 characters and no query string");
  if (is_private_url(url)) return {};
  return fail(ErrorCode::kInvalid,
              "an issuer URL must begin with https://; http:// is allowed only for a loopback "
              "address such as http://127.0.0.1:8080");
}

Status check_token_times(const Jwt& token, WallTime now) {
  const int64_t now_s = now.ms / 1000;
  if (!token.expires_s || !token.issued_s)
    return s3_error(S3Code::kInvalidIdentityToken,
                    "The token has no issue time or no expiration time.");
  if (*token.expires_s + kClockSkewS <= now_s)
    return s3_error(S3Code::kExpiredTokenException, "Token expired: its validity ended " +
                                                        std::to_string(now_s - *token.expires_s) +
                                                        " seconds ago.");
  if (token.not_before_s.value_or(*token.issued_s) > now_s + kClockSkewS ||
      *token.issued_s > now_s + kClockSkewS)
    return s3_error(S3Code::kInvalidIdentityToken,
                    "The token is not valid yet. Check the clocks of the issuer and this node.");
  return {};
}

OidcKeys::IssuerRef OidcKeys::issuer(const std::string& name) {
  IssuerRef& known = issuers_[name];
  if (!known) known = std::make_shared<Issuer>();
  return known;
}

Task<Result<std::vector<WebKey>>> OidcKeys::fetch_keys(std::string name, bool patient) {
  std::string place = name;
  while (place.ends_with('/')) place.pop_back();
  CO_TRY(std::string text, co_await fetch_(place + "/.well-known/openid-configuration", patient));
  const nlohmann::json found = nlohmann::json::parse(text, nullptr, false);
  const std::string said = json_text(found, "issuer");
  if (!said.empty() && said != name)
    co_return fail(ErrorCode::kInvalid, "its discovery document names a different issuer, " + said);
  issuer(name)->endpoints = endpoints_in(found);
  std::string keys_url = json_text(found, "jwks_uri");
  if (!is_endpoint_url(keys_url))
    co_return fail(ErrorCode::kInvalid, "its discovery document has no HTTPS jwks_uri");
  CO_TRY(text, co_await fetch_(std::move(keys_url), patient));
  co_return read_web_keys(text);
}

Task<void> OidcKeys::refresh(std::string name, bool patient) {
  const IssuerRef known = issuer(name);
  if (const std::shared_ptr<Event> under_way = known->over) {
    co_await under_way->wait();
    co_return;
  }
  if (known->ever_tried && clock_.now() - known->tried < kPause) co_return;
  const auto over = std::make_shared<Event>();
  known->over = over;
  auto keys = co_await fetch_keys(name, patient);
  known->ever_tried = true;
  known->tried = clock_.now();
  known->why = keys ? "" : to_string(keys.error());
  if (keys) {
    known->keys = std::move(*keys);
    known->fetched = known->tried;
  } else {
    log_warn("cannot fetch the keys of identity provider {}: {}", name, known->why);
  }
  known->over = nullptr;
  over->set();
}

Task<Result<bool>> OidcKeys::has_signed(std::string name, Jwt token) {
  const IssuerRef known = issuer(name);
  const Duration age = clock_.now() - known->fetched;
  const bool is_signed = age < kUsable && any_signed(known->keys, token);
  if (is_signed && age < kFresh) co_return true;
  co_await refresh(name, !is_signed);
  if (known->keys.empty() || clock_.now() - known->fetched >= kUsable)
    co_return fail(ErrorCode::kUnavailable,
                   "the keys of " + name + " could not be fetched: " + known->why);
  co_return any_signed(known->keys, token);
}

Task<Result<OidcEndpoints>> OidcKeys::endpoints(std::string name) {
  const IssuerRef known = issuer(name);
  if (known->keys.empty() || clock_.now() - known->fetched >= kFresh)
    co_await refresh(name, known->keys.empty());
  if (known->keys.empty()) co_return fail(ErrorCode::kUnavailable, known->why);
  co_return known->endpoints;
}

}  // namespace covey
