#include "features/import/source/old_errors.h"

#include <algorithm>

#include "remote/s3_client.h"

namespace covey {
namespace {

// These refuse the key or the way of asking, and so every request.
constexpr std::string_view kRefusalsOfAll[] = {"AuthorizationHeaderMalformed",
                                               "ExpiredToken",
                                               "InvalidAccessKeyId",
                                               "InvalidToken",
                                               "InvalidTokenId",
                                               "RequestTimeTooSkewed",
                                               "RequestTimeout",
                                               "SignatureDoesNotMatch",
                                               "TokenRefreshRequired"};

ErrorCode old_code(const Error& error) {
  if (error.code == ErrorCode::kCancelled) return error.code;
  const S3Refusal refusal = refusal_of(error);
  if (refusal.status == 412) return ErrorCode::kStale;
  // Without an S3 code it may be a proxy that answers for a store that is down.
  if (refusal.code.empty() || std::ranges::count(kRefusalsOfAll, refusal.code) > 0)
    return ErrorCode::kUnavailable;
  if (error.code == ErrorCode::kNoSuchBucket) return error.code;
  if (error.code == ErrorCode::kNoSuchKey || error.code == ErrorCode::kNoSuchVersion)
    return ErrorCode::kStale;
  const bool passes = refusal.status >= 500 || refusal.status == 408 || refusal.status == 409 ||
                      refusal.status == 429;
  return passes ? ErrorCode::kUnavailable : ErrorCode::kInvalid;
}

}  // namespace

std::unexpected<Error> old_failure(const Error& error) {
  constexpr std::string_view kOtherSide = "the remote store";
  std::string message = error.message;
  if (const size_t at = message.find(kOtherSide); at != std::string::npos)
    message.replace(at, kOtherSide.size(), "the source store");
  return fail(old_code(error), std::move(message));
}

bool is_unknown_there(const Error& error) {
  const S3Refusal refusal = refusal_of(error);
  return refusal.status == 501 || refusal.code == "NotImplemented" ||
         refusal.code == "NotSupported" || refusal.code == "UnsupportedOperation";
}

}  // namespace covey
