#include "remote/s3_answer.h"

#include <fmt/format.h>

#include <charconv>

#include "remote/plain_listing.h"
#include "s3gw/http/header_text.h"
#include "s3gw/xml/xml.h"

namespace covey {
namespace {

constexpr size_t kAnswerWordsMax = 300, kAnswerCodeMax = 64;
// Error::detail of an answer: this, the status, 'c' if Covey answered or else ' ', and the code.
constexpr std::string_view kAnsweredDetail = "answered ";

struct KnownCode {
  std::string_view name;
  ErrorCode code;
  std::string_view advice;
  bool of_token = false;  // stores answer so when a temporary key has expired
};
constexpr std::string_view kTokenAdvice =
    "Temporary credentials require the matching session token";
constexpr KnownCode kKnownCodes[] = {
    {"AccessDenied", ErrorCode::kDenied, "Check the permissions of the access key"},
    {"AuthorizationHeaderMalformed", ErrorCode::kInvalid, "Check --region and the access key"},
    {"BadDigest", ErrorCode::kBadDigest, ""},
    {"ExpiredToken", ErrorCode::kDenied, "", true},
    {"InternalError", ErrorCode::kUnavailable, ""},
    {"InvalidAccessKeyId", ErrorCode::kDenied, "Check the access key", true},
    {"InvalidStorageClass", ErrorCode::kInvalid,
     "Change the bucket's rule to use a storage class that the remote store supports, or no class"},
    {"InvalidToken", ErrorCode::kDenied, kTokenAdvice, true},
    {"InvalidTokenId", ErrorCode::kDenied, kTokenAdvice, true},
    {"NoSuchBucket", ErrorCode::kNoSuchBucket,
     "Check the bucket name, or create the bucket in that store"},
    {"NoSuchKey", ErrorCode::kNoSuchKey, ""},
    {"NoSuchUpload", ErrorCode::kNoSuchUpload, ""},
    {"NoSuchVersion", ErrorCode::kNoSuchVersion, ""},
    {"NotImplemented", ErrorCode::kNotImplemented, ""},
    {"RequestTimeTooSkewed", ErrorCode::kDenied, "Synchronize the clocks of both systems"},
    {"RequestTimeout", ErrorCode::kUnavailable, ""},
    {"SignatureDoesNotMatch", ErrorCode::kDenied, "Check the secret key"},
    {"SlowDown", ErrorCode::kOverloaded, ""},
    {"TokenRefreshRequired", ErrorCode::kDenied, "", true},
    {"XAmzContentSHA256Mismatch", ErrorCode::kBadDigest, ""},
};

ErrorCode code_of_status(int status) {
  switch (status) {
    case 304: return ErrorCode::kNotModified;
    case 401:
    case 403: return ErrorCode::kDenied;
    case 404: return ErrorCode::kNotFound;
    case 408: return ErrorCode::kUnavailable;
    case 409: return ErrorCode::kConflict;
    case 412: return ErrorCode::kPreconditionFailed;
    case 429: return ErrorCode::kOverloaded;
    case 501: return ErrorCode::kNotImplemented;
    case 507: return ErrorCode::kNoSpace;
    default:
      return status / 100 == 3 || status / 100 == 4 ? ErrorCode::kInvalid : ErrorCode::kUnavailable;
  }
}

// The other store's text goes to terminals and logs.
std::string harmless_words(std::string_view text, size_t most) {
  std::string out(text.substr(0, most));
  for (char& c : out)
    if (c < ' ' || c > '~') c = '?';
  while (out.ends_with('.')) out.pop_back();
  return out;
}

}  // namespace

Error error_of_answer(const S3Reply& reply, std::string_view token_advice) {
  const XmlNode document = parse_store_xml(reply.body).value_or(XmlNode());
  const std::string name = harmless_words(document.value("Code"), kAnswerCodeMax);
  const std::string words = harmless_words(document.value("Message"), kAnswerWordsMax);
  ErrorCode code = code_of_status(reply.status);
  std::string advice;
  for (const KnownCode& known : kKnownCodes) {
    if (known.name != name) continue;
    code = known.code;
    advice = known.of_token && !token_advice.empty() ? token_advice : known.advice;
  }

  const bool redirect = reply.status / 100 == 3 && reply.status != 304;
  if (redirect) advice = "Redirects are not followed; specify the address that serves the bucket";
  if (redirect || name == "AuthorizationHeaderMalformed") {
    std::string_view region = document.value("Region");
    if (region.empty()) region = reply.header("x-amz-bucket-region");
    if (!region.empty())
      advice += fmt::format(". The store's region is {}", harmless_words(region, kAnswerCodeMax));
  }
  std::string message = fmt::format("the remote store returned {}", reply.status);
  if (!name.empty()) message += " " + name;
  if (!words.empty()) message += ": " + words;
  if (!advice.empty()) message += ". " + advice;
  const bool covey = lower(reply.header("server")).starts_with("covey");
  return {code, std::move(message),
          fmt::format("{}{:03}{}{}", kAnsweredDetail, reply.status, covey ? 'c' : ' ', name)};
}

S3Refusal refusal_of(const Error& error) {
  std::string_view detail = error.detail;
  if (!detail.starts_with(kAnsweredDetail) || detail.size() < kAnsweredDetail.size() + 4) return {};
  detail.remove_prefix(kAnsweredDetail.size());
  S3Refusal refusal{0, detail.substr(4), detail[3] == 'c'};
  std::from_chars(detail.data(), detail.data() + 3, refusal.status);
  return refusal;
}

}  // namespace covey
