// JSON Web Tokens and the keys that sign them, as OpenID Connect has them. Everything here comes
// from strangers.
// Source: RFC 7515 (JWS), RFC 7517 (JWK), RFC 7518 (RSA, ECDSA), RFC 7519 (JWT), RFC 8037 (EdDSA).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace covey {

inline constexpr char kJwtAlgorithms[] = "RS256 to RS512, PS256 to PS512, ES256 to ES512 or EdDSA";

// All values are text. A nested claim has its path as its name, such as "realm_access.roles". The
// values of an object are the names of those members that are objects or true.
using JwtClaims = std::map<std::string, std::vector<std::string>>;
// Empty unless `document` is a JSON object.
JwtClaims read_claims(std::string_view document);

struct Jwt {
  std::string algorithm, key_id;  // as its header says; the key's id may be empty
  std::string signed_part, signature;
  JwtClaims claims;
  std::optional<int64_t> expires_s, not_before_s, issued_s;  // since 1970
  // For the session that is asked for with it: tags with their values, and the keys of those that
  // pass on to the next role.
  std::map<std::string, std::vector<std::string>> tags;
  std::vector<std::string> transitive_tags;

  // Empty unless it has exactly one value.
  std::string claim(const std::string& name) const;
  // Whether the provider says that it has not verified the claim, as with `email_verified: false`.
  // Users can choose such a value freely, so it must grant nothing.
  bool is_unverified(const std::string& name) const;
};
// Nothing of it is proved yet. Errors: kInvalid.
Result<Jwt> read_jwt(std::string_view token);

// One public key of an issuer.
struct WebKey {
  enum class Kind : unsigned char { kRsa, kP256, kP384, kP521, kEd25519, kEd448 };
  std::string id;  // may be empty
  Kind kind = Kind::kRsa;
  std::string one, two;  // n and e, or x and y: big-endian numbers. For EdDSA only x, as encoded
};
// Those of a key set that can prove something here; others are left out. Errors: kInvalid (it is no
// key set, or has none).
Result<std::vector<WebKey>> read_web_keys(std::string_view document);

// Whether the holder of `key` signed the token, by an algorithm that is for such keys.
bool is_signed_by(const Jwt& token, const WebKey& key);

}  // namespace covey
