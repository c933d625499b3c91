// POST object: the policy document a form carries, and its signature.
// Source: AWS, "POST Object" and "Creating a POST policy", S3 API reference.
#include <sodium.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "base/core/limits.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/sigv2.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/errors/errors.h"
#include "s3gw/http/header_text.h"
#include "store/objects/model/digest.h"
#include "store/policy/json_fault.h"

namespace covey {
namespace {

using nlohmann::json;

constexpr size_t kConditionsMax = 256;
constexpr size_t kPolicyDepthMax = 8;

std::unexpected<Error> form_denied(std::string message, S3Code code = S3Code::kAccessDenied) {
  return s3_error(code, std::move(message));
}
std::unexpected<Error> bad_document(std::string message) {
  return s3_error(S3Code::kInvalidPolicyDocument, "Invalid Policy: " + message);
}
std::unexpected<Error> not_met(const std::string& condition) {
  return form_denied("Invalid according to Policy: Policy Condition failed: " + condition);
}

const std::string* field(const PostForm& form, const std::string& name) {
  auto it = form.fields.find(name);
  return it == form.fields.end() ? nullptr : &it->second;
}

std::optional<std::string> decode_base64(const std::string& text) {
  size_t padding = text.size() >= 2 && text[text.size() - 2] == '=' ? 2
                   : !text.empty() && text.back() == '='            ? 1
                                                                    : 0;
  if (text.empty() || text.size() % 4 != 0) return std::nullopt;
  return base64_decode(text, text.size() / 4 * 3 - padding);
}

size_t depth_of(const std::string& text) {
  size_t depth = 0, deepest = 0;
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && quoted) {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (!quoted && (text[i] == '[' || text[i] == '{')) {
      deepest = std::max(deepest, ++depth);
    } else if (!quoted && (text[i] == ']' || text[i] == '}') && depth > 0) {
      --depth;
    }
  }
  return deepest;
}

Result<json> read_policy(const PostForm& form) {
  const std::string* encoded = field(form, "policy");
  if (!encoded || encoded->size() > 2 * kPolicyBytesMax)
    return bad_document("The policy is missing or too long.");
  std::string stripped;
  for (char c : *encoded) {
    if (c != '\r' && c != '\n') stripped.push_back(c);
  }
  auto text = decode_base64(stripped);
  if (!text) return bad_document("The policy is not valid Base64.");
  if (depth_of(*text) > kPolicyDepthMax) return bad_document("The policy is nested too deeply.");
  json policy = json::parse(*text, nullptr, false);
  if (policy.is_discarded() || !policy.is_object())
    return bad_document("Invalid JSON" + json_fault(*text));
  return policy;
}

// The value a condition is about: a field of the form, or the bucket.
std::optional<std::string> value_of(const PostForm& form, const std::string& name) {
  if (name == "bucket") return form.bucket;
  const std::string* given = field(form, name);
  if (!given) return std::nullopt;
  return *given;
}

Status check_equals(const PostForm& form, const std::string& name, const json& want,
                    std::set<std::string>& covered) {
  if (!want.is_string()) return bad_document("Condition values must be strings.");
  covered.insert(name);
  auto given = value_of(form, name);
  if (!given || *given != want.get<std::string>()) {
    return not_met("[\"eq\", \"$" + name + "\", \"" + want.get<std::string>() + "\"]");
  }
  return {};
}

Result<uint64_t> size_of(const json& value) {
  if (value.is_number_unsigned()) return value.get<uint64_t>();
  if (value.is_string()) {
    const std::string& text = value.get_ref<const std::string&>();
    bool digits =
        !text.empty() && text.size() < 19 &&
        std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
    if (digits) return static_cast<uint64_t>(std::stoull(text));
  }
  return bad_document("content-length-range requires a minimum and a maximum size.");
}

// A Content-Type with commas is a list, and browsers take any of it: each type must do.
bool all_start_with(const std::string& name, std::string_view given, const std::string& prefix) {
  while (name == "content-type") {
    const size_t comma = given.find(',');
    if (comma == std::string_view::npos) break;
    if (!given.substr(0, comma).starts_with(prefix)) return false;
    given.remove_prefix(comma + 1);
    given.remove_prefix(std::min(given.find_first_not_of(' '), given.size()));
  }
  return given.starts_with(prefix);
}

Status check_list(const PostForm& form, const json& condition, std::set<std::string>& covered,
                  PostLimits& limits) {
  if (condition.size() != 3 || !condition[0].is_string())
    return bad_document("A condition must have three elements, starting with an operator.");
  std::string kind = lower(condition[0].get<std::string>());
  if (kind == "content-length-range") {
    TRY(limits.min_bytes, size_of(condition[1]));
    TRY(limits.max_bytes, size_of(condition[2]));
    limits.has_range = true;
    return {};
  }
  if (!condition[1].is_string() || !condition[2].is_string())
    return bad_document("The elements of a condition must be strings.");
  std::string name = lower(condition[1].get<std::string>());
  if (name.empty() || name[0] != '$')
    return bad_document("The field name in a condition must start with '$'.");
  name.erase(0, 1);
  if (kind == "eq") return check_equals(form, name, condition[2], covered);
  if (kind != "starts-with") return bad_document("Unknown condition \"" + kind + "\".");
  covered.insert(name);
  // A form may do without a field that may be anything.
  const std::string given = value_of(form, name).value_or("");
  const std::string& prefix = condition[2].get_ref<const std::string&>();
  if (!all_start_with(name, given, prefix)) {
    return not_met("[\"starts-with\", \"$" + name + "\", \"" + prefix + "\"]");
  }
  return {};
}

// Fields that a policy need not name. (A form's submit button is none of them: AWS ignores it only
// behind the file.)
bool exempt(const std::string& name) {
  return name == "policy" || name == "x-amz-signature" || name == "signature" ||
         name == "awsaccesskeyid" || name == "file" || name.compare(0, 9, "x-ignore-") == 0;
}

std::unexpected<Error> missing_field(const char* name) {
  return s3_error(S3Code::kInvalidArgument,
                  "Bucket POST must contain a field named '" + std::string(name) + "'.");
}

std::unexpected<Error> wrong_form_signature() {
  return form_denied(
      "The request signature we calculated does not match the signature you provided. Check your "
      "key and "
      "signing method.",
      S3Code::kSignatureDoesNotMatch);
}

std::string form_token(const PostForm& form) {
  const std::string* token = field(form, "x-amz-security-token");
  return token ? *token : std::string();
}

// The older form: Base64(HMAC-SHA1(secret key, policy)).
// Source: AWS, "Browser-based uploads using POST (AWS signature version 2)".
Result<Identity> authenticate_post_v2(const PostForm& form, const Users& users,
                                      const std::string& policy, const AuthSettings& settings,
                                      WallTime now) {
  const std::string* access_key = field(form, "awsaccesskeyid");
  const std::string* signature = field(form, "signature");
  if (!access_key) return missing_field("AWSAccessKeyId");
  if (!signature) return missing_field("Signature");
  TRY(Signer signer, find_signer(*access_key, form_token(form), users, settings, now));
  std::string want = sigv2::sign(signer.secret_key, policy);
  if (!sigv4::equal(want, *signature)) return wrong_form_signature();
  signer.identity.signature = {.place = VerifiedSignature::Place::kForm, .version = 2};
  return std::move(signer.identity);
}

}  // namespace

Result<Identity> authenticate_post(const PostForm& form, const Users& users,
                                   const AuthSettings& settings, WallTime now) {
  const std::string* policy = field(form, "policy");
  const std::string* algorithm = field(form, "x-amz-algorithm");
  const std::string* credential_text = field(form, "x-amz-credential");
  const std::string* stamp = field(form, "x-amz-date");
  const std::string* signature = field(form, "x-amz-signature");
  if (!policy && !signature && !field(form, "signature") && !field(form, "awsaccesskeyid"))
    return Identity();
  if (!policy)
    return s3_error(S3Code::kInvalidArgument, "Bucket POST must contain a field named 'policy'.");
  if (field(form, "awsaccesskeyid") || field(form, "signature"))
    return authenticate_post_v2(form, users, *policy, settings, now);
  for (const auto& [value, name] :
       {std::pair(algorithm, "X-Amz-Algorithm"), std::pair(credential_text, "X-Amz-Credential"),
        std::pair(stamp, "X-Amz-Date"), std::pair(signature, "X-Amz-Signature")}) {
    if (!value) return missing_field(name);
  }
  auto credential = sigv4::parse_credential(*credential_text);
  if (*algorithm != sigv4::kAlgorithm || !credential || !sigv4::parse_stamp(*stamp)) {
    return s3_error(S3Code::kInvalidArgument, "The form's signature fields are malformed.");
  }
  if (!sigv4::takes_region(*credential, users, settings.region) || credential->service != "s3" ||
      credential->terminator != "aws4_request") {
    return s3_error(S3Code::kAuthorizationHeaderMalformed,
                    "The authorization header is malformed; the region '" + credential->region +
                        "' is wrong; expecting '" + settings.region + "'");
  }
  TRY(Signer signer, find_signer(credential->access_key, form_token(form), users, settings, now));
  std::string signing = sigv4::signing_key(credential->access_key, signer.secret_key,
                                           credential->day, credential->region);
  if (!sigv4::equal(sigv4::hmac_hex(signing, *policy), *signature)) {
    return wrong_form_signature();
  }
  // check_post_policy() requires that the signed policy covers the date.
  signer.identity.signature = {.place = VerifiedSignature::Place::kForm,
                               .signed_at = sigv4::parse_stamp(*stamp)};
  return std::move(signer.identity);
}

Result<PostLimits> check_post_policy(const PostForm& form, WallTime now) {
  PostLimits limits;
  if (!field(form, "policy")) return limits;
  TRY(json policy, read_policy(form));
  auto expiration = policy.find("expiration");
  if (expiration == policy.end() || !expiration->is_string())
    return bad_document("Policy missing expiration.");
  auto until = sigv4::parse_iso8601(expiration->get<std::string>());
  if (!until) return bad_document("Invalid 'expiration' value.");
  if (until->ms < now.ms) return form_denied("Invalid according to Policy: Policy expired.");
  auto conditions = policy.find("conditions");
  if (conditions == policy.end() || !conditions->is_array())
    return bad_document("Policy missing conditions.");
  if (conditions->size() > kConditionsMax) return bad_document("Too many conditions.");
  std::set<std::string> covered;
  for (const json& condition : *conditions) {
    if (condition.is_array()) {
      TRY_STATUS(check_list(form, condition, covered, limits));
    } else if (condition.is_object() && condition.size() == 1) {
      TRY_STATUS(
          check_equals(form, lower(condition.begin().key()), condition.begin().value(), covered));
    } else {
      return bad_document("Invalid condition.");
    }
  }
  if (!covered.contains("bucket"))
    return form_denied("Invalid according to Policy: Extra input fields: bucket");
  for (const auto& [name, value] : form.fields) {
    if (!covered.contains(name) && !exempt(name)) {
      return form_denied("Invalid according to Policy: Extra input fields: " + name);
    }
  }
  return limits;
}

}  // namespace covey
