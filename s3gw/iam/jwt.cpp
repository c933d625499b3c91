#include "s3gw/iam/jwt.h"
#include "base/core/text.h"
#include "s3gw/iam/json_text.h"

#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <sodium.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <nlohmann/json.hpp>

namespace covey {
namespace {

using nlohmann::json;

constexpr size_t kJwtBytesMax = 20'000;  // AWS's limit
constexpr size_t kKeysMax = 100;
constexpr size_t kClaimPathBytesMax = 256;
constexpr int kClaimDepthMax = 8;
constexpr size_t kRsaBytesMin = 256, kRsaBytesMax = 1024;
constexpr std::string_view kTagsClaim = "https://aws.amazon.com/tags";
constexpr double kTimeMax = 1e12;  // seconds

// A kind of key, and the algorithms that are for it.
struct Curve {
  WebKey::Kind kind;
  std::string_view name, openssl_name, algorithm;
  const EVP_MD* (*digest)();  // nullptr: EdDSA, which has its own
  size_t bytes;               // of each half of a point and of a signature
};
constexpr Curve kCurves[] = {{WebKey::Kind::kP256, "P-256", "prime256v1", "ES256", EVP_sha256, 32},
                             {WebKey::Kind::kP384, "P-384", "secp384r1", "ES384", EVP_sha384, 48},
                             {WebKey::Kind::kP521, "P-521", "secp521r1", "ES512", EVP_sha512, 66},
                             {WebKey::Kind::kEd25519, "Ed25519", "ED25519", "EdDSA", nullptr, 32},
                             {WebKey::Kind::kEd448, "Ed448", "ED448", "EdDSA", nullptr, 57}};

template <class Is>
const Curve* find_curve(Is is) {
  const auto found = std::find_if(std::begin(kCurves), std::end(kCurves), is);
  return found == std::end(kCurves) ? nullptr : found;
}
const Curve* curve_of(WebKey::Kind kind) {
  return find_curve([kind](const Curve& curve) { return curve.kind == kind; });
}

// nullopt: a key of this kind signs nothing by that algorithm.
std::optional<const EVP_MD*> digest_for(std::string_view algorithm, WebKey::Kind kind) {
  if (const Curve* curve = curve_of(kind)) {
    if (!curve->digest && (algorithm == curve->algorithm || algorithm == curve->name))
      return nullptr;
    if (curve->digest && algorithm == curve->algorithm) return curve->digest();
    return std::nullopt;
  }
  if (algorithm == "RS256" || algorithm == "PS256") return EVP_sha256();
  if (algorithm == "RS384" || algorithm == "PS384") return EVP_sha384();
  if (algorithm == "RS512" || algorithm == "PS512") return EVP_sha512();
  return std::nullopt;
}

std::unexpected<Error> wrong_token(std::string message) {
  return fail(ErrorCode::kInvalid, std::move(message));
}

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::optional<std::string> decode(std::string_view text) {
  std::string raw(text.size(), '\0');
  size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(raw.data()), raw.size(), text.data(),
                        text.size(), nullptr, &size, nullptr,
                        sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0)
    return std::nullopt;
  raw.resize(size);
  return raw;
}

std::optional<json> decode_object(std::string_view text) {
  const auto raw = decode(text);
  if (!raw) return std::nullopt;
  json object = json::parse(*raw, nullptr, false);
  if (object.is_discarded() || !object.is_object()) return std::nullopt;
  return object;
}

std::optional<std::string> plain_claim(const json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.is_number() || value.is_boolean()) return value.dump();
  return std::nullopt;
}

std::vector<std::string> values_of(const json& claim) {
  std::vector<std::string> values;
  if (auto one = plain_claim(claim)) values.push_back(std::move(*one));
  if (claim.is_array())
    for (const json& value : claim)
      if (auto one = plain_claim(value)) values.push_back(std::move(*one));
  return values;
}

void add_claim(const std::string& path, const json& value, int depth, JwtClaims& claims) {
  if (path.size() > kClaimPathBytesMax || depth > kClaimDepthMax) return;
  if (auto text = plain_claim(value)) claims[path].push_back(std::move(*text));
  if (value.is_array())
    for (const json& one : value) add_claim(path, one, depth + 1, claims);
  if (!value.is_object()) return;
  for (const auto& [name, member] : value.items()) {
    if (member.is_object() || member == true) claims[path].push_back(name);
    add_claim(std::string(path).append(".").append(name), member, depth + 1, claims);
  }
}

JwtClaims flatten_claims(const json& object) {
  JwtClaims claims;
  for (const auto& [name, value] : object.items()) add_claim(name, value, 0, claims);
  // A claim with a dot in its name takes precedence over a path of the same spelling.
  for (const auto& [name, value] : object.items()) {
    if (value.empty()) claims.erase(name);
    if (auto values = values_of(value); !values.empty()) claims[name] = std::move(values);
  }
  return claims;
}

// Times may have fractions.
std::optional<int64_t> time_of(const json& claims, const char* name) {
  const auto it = claims.find(name);
  if (it == claims.end() || !it->is_number()) return std::nullopt;
  const double seconds = it->get<double>();
  if (!(std::abs(seconds) < kTimeMax)) return std::nullopt;
  return static_cast<int64_t>(seconds);
}

std::optional<WebKey> read_web_key(const json& given) {
  if (!given.is_object()) return std::nullopt;
  const std::string kind = json_text(given, "kty"), use = json_text(given, "use");
  if (!use.empty() && use != "sig") return std::nullopt;
  const std::string name = json_text(given, "crv");
  const Curve* curve = find_curve(
      [&](const Curve& one) { return one.name == name && kind == (one.digest ? "EC" : "OKP"); });
  if (!curve && kind != "RSA") return std::nullopt;
  const auto one = decode(json_text(given, curve ? "x" : "n")),
             two = decode(json_text(given, curve ? "y" : "e"));
  if (!one || !two) return std::nullopt;
  const bool good =
      curve ? one->size() == curve->bytes && (!curve->digest || two->size() == curve->bytes)
            : one->size() >= kRsaBytesMin && one->size() <= kRsaBytesMax && !two->empty() &&
                  two->size() <= 8;
  if (!good) return std::nullopt;
  return WebKey{json_text(given, "kid"), curve ? curve->kind : WebKey::Kind::kRsa, *one, *two};
}

// Tags stand in one object, or each in a claim of its own, from providers that cannot nest.
void read_tags(const json& claims, Jwt& read) {
  const std::string own = std::string(kTagsClaim) + "/principal_tags/";
  json keys;
  for (const auto& [name, value] : claims.items()) {
    if (name.starts_with(own)) read.tags[name.substr(own.size())] = values_of(value);
    if (name == std::string(kTagsClaim) + "/transitive_tag_keys") keys = value;
    if (name != kTagsClaim) continue;
    // Some providers make a list of everything.
    const json nested = value.is_array() && value.size() == 1 ? json(value[0]) : value;
    if (!nested.is_object()) continue;
    if (nested.contains("transitive_tag_keys")) keys = nested["transitive_tag_keys"];
    if (!nested.contains("principal_tags") || !nested["principal_tags"].is_object()) continue;
    for (const auto& [key, tag] : nested["principal_tags"].items()) read.tags[key] = values_of(tag);
  }
  read.transitive_tags = values_of(keys);
}

struct FreeWith {
  void operator()(BIGNUM* p) const { BN_free(p); }
  void operator()(OSSL_PARAM_BLD* p) const { OSSL_PARAM_BLD_free(p); }
  void operator()(OSSL_PARAM* p) const { OSSL_PARAM_free(p); }
  void operator()(EVP_PKEY* p) const { EVP_PKEY_free(p); }
  void operator()(EVP_PKEY_CTX* p) const { EVP_PKEY_CTX_free(p); }
  void operator()(EVP_MD_CTX* p) const { EVP_MD_CTX_free(p); }
  void operator()(ECDSA_SIG* p) const { ECDSA_SIG_free(p); }
};
template <class T>
using Own = std::unique_ptr<T, FreeWith>;

Own<BIGNUM> number(std::string_view raw) {
  return Own<BIGNUM>(BN_bin2bn(octets(raw), static_cast<int>(raw.size()), nullptr));
}

// Null: it is no key, such as a point that is not on the curve.
Own<EVP_PKEY> to_openssl(const WebKey& key) {
  const Curve* curve = curve_of(key.kind);
  if (curve && !curve->digest)
    return Own<EVP_PKEY>(EVP_PKEY_new_raw_public_key_ex(nullptr, curve->openssl_name.data(),
                                                        nullptr, octets(key.one), key.one.size()));
  Own<OSSL_PARAM_BLD> build(OSSL_PARAM_BLD_new());
  const Own<BIGNUM> one = number(key.one), two = number(key.two);
  const std::string point = "\x04" + key.one + key.two;
  bool good = build && one && two;
  if (good && !curve) {
    good = OSSL_PARAM_BLD_push_BN(build.get(), OSSL_PKEY_PARAM_RSA_N, one.get()) == 1 &&
           OSSL_PARAM_BLD_push_BN(build.get(), OSSL_PKEY_PARAM_RSA_E, two.get()) == 1;
  } else if (good) {
    good = OSSL_PARAM_BLD_push_utf8_string(build.get(), OSSL_PKEY_PARAM_GROUP_NAME,
                                           curve->openssl_name.data(), 0) == 1 &&
           OSSL_PARAM_BLD_push_octet_string(build.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                            point.size()) == 1;
  }
  if (!good) return nullptr;
  const Own<OSSL_PARAM> params(OSSL_PARAM_BLD_to_param(build.get()));
  const Own<EVP_PKEY_CTX> context(
      EVP_PKEY_CTX_new_from_name(nullptr, curve ? "EC" : "RSA", nullptr));
  EVP_PKEY* made = nullptr;
  if (!params || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, params.get()) != 1)
    return nullptr;
  return Own<EVP_PKEY>(made);
}

// A token has the two numbers of the signature side by side, OpenSSL wants them in DER.
std::string to_der(const std::string& signature, size_t half) {
  if (signature.size() != 2 * half) return {};
  const Own<ECDSA_SIG> both(ECDSA_SIG_new());
  Own<BIGNUM> r = number(std::string_view(signature).substr(0, half)),
              s = number(std::string_view(signature).substr(half));
  if (!both || !r || !s || ECDSA_SIG_set0(both.get(), r.get(), s.get()) != 1) return {};
  (void)r.release(), (void)s.release();
  unsigned char* out = nullptr;
  const int size = i2d_ECDSA_SIG(both.get(), &out);
  if (size <= 0) return {};
  std::string der(reinterpret_cast<char*>(out), static_cast<size_t>(size));
  OPENSSL_free(out);
  return der;
}

bool use_pss(EVP_PKEY_CTX* context) {
  return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) == 1 &&
         EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_AUTO) == 1;
}

}  // namespace

JwtClaims read_claims(std::string_view document) {
  const json object = json::parse(document, nullptr, false);
  return object.is_object() ? flatten_claims(object) : JwtClaims();
}

std::string Jwt::claim(const std::string& name) const {
  const auto it = claims.find(name);
  return it != claims.end() && it->second.size() == 1 ? it->second.front() : std::string();
}

bool Jwt::is_unverified(const std::string& name) const {
  const std::string flag = name + "_verified";
  return claims.contains(flag) && !has_word("true 1", lower(claim(flag)));
}

Result<Jwt> read_jwt(std::string_view token) {
  if (token.size() > kJwtBytesMax) return wrong_token("the token is too long");
  const size_t first = token.find('.');
  const size_t second = first == token.npos ? token.npos : token.find('.', first + 1);
  if (second == token.npos || token.find('.', second + 1) != token.npos)
    return wrong_token("the token must consist of three parts separated by dots");
  const auto header = decode_object(token.substr(0, first));
  const auto claims = decode_object(token.substr(first + 1, second - first - 1));
  auto signature = decode(token.substr(second + 1));
  if (!header || !claims || !signature)
    return wrong_token("the token's parts are not base64url-encoded JSON");
  // RFC 7515: whoever does not understand what is critical must refuse it.
  if (header->contains("crit")) return wrong_token("the token has an unsupported critical header");
  Jwt read;
  read.algorithm = json_text(*header, "alg");
  read.key_id = json_text(*header, "kid");
  read.signed_part = token.substr(0, second);
  read.signature = std::move(*signature);
  read.claims = flatten_claims(*claims);
  read.expires_s = time_of(*claims, "exp");
  read.not_before_s = time_of(*claims, "nbf");
  read.issued_s = time_of(*claims, "iat");
  read_tags(*claims, read);
  return read;
}

Result<std::vector<WebKey>> read_web_keys(std::string_view document) {
  const json set = json::parse(document, nullptr, false);
  if (set.is_discarded() || !set.is_object())
    return wrong_token("the key set is not a JSON object");
  const auto listed = set.find("keys");
  if (listed == set.end() || !listed->is_array()) return wrong_token("the key set is empty");
  std::vector<WebKey> keys;
  for (const json& one : *listed) {
    if (keys.size() == kKeysMax) break;
    if (auto key = read_web_key(one)) keys.push_back(std::move(*key));
  }
  if (keys.empty()) return wrong_token(std::string("the key set has no key for ") + kJwtAlgorithms);
  return keys;
}

bool is_signed_by(const Jwt& token, const WebKey& key) {
  const auto digest = digest_for(token.algorithm, key.kind);
  if (!digest) return false;
  const Curve* curve = curve_of(key.kind);
  const std::string signature =
      curve && curve->digest ? to_der(token.signature, curve->bytes) : token.signature;
  const Own<EVP_PKEY> public_key = to_openssl(key);
  const Own<EVP_MD_CTX> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;  // owned by `context`
  return !signature.empty() && public_key && context &&
         EVP_DigestVerifyInit(context.get(), &options, *digest, nullptr, public_key.get()) == 1 &&
         (!token.algorithm.starts_with("PS") || use_pss(options)) &&
         EVP_DigestVerify(context.get(), octets(signature), signature.size(),
                          octets(token.signed_part), token.signed_part.size()) == 1;
}

}  // namespace covey
