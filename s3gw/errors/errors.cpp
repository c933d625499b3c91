#include "s3gw/errors/errors.h"

#include <optional>

#include "base/core/text.h"

namespace covey {

static constexpr S3CodeRow kRows[] = {
#define S3_CODE(name, status, message) {#name, status, message},
#define S3_CODE_AS(name, text, status, message) {text, status, message},
#include "s3gw/errors/codes.inc"
#undef S3_CODE
#undef S3_CODE_AS
};

const S3CodeRow& describe(S3Code code) { return kRows[static_cast<size_t>(code)]; }

static std::optional<S3Code> named_by(const Error& error) {
  for (size_t i = 0; i < std::size(kRows) && !error.detail.empty(); ++i)
    if (kRows[i].name == error.detail) return static_cast<S3Code>(i);
  return std::nullopt;
}

bool is(const Error& error, S3Code code) { return error.detail == describe(code).name; }

static ErrorCode inner_code(S3Code code) {
  switch (describe(code).status) {
    case 403: return ErrorCode::kDenied;
    case 501: return ErrorCode::kNotImplemented;
    default: return ErrorCode::kInvalid;
  }
}

std::unexpected<Error> s3_error(S3Code code, std::string message) {
  return fail(inner_code(code), std::move(message), std::string(describe(code).name));
}

static S3Code default_code(ErrorCode code, bool conditional) {
  switch (code) {
    // Whoever finds fault with a request names AWS's code. Without one these are what a disk, a
    // table or another node said to this one: the client did nothing wrong.
    case ErrorCode::kInvalid:
    case ErrorCode::kNotFound:
    case ErrorCode::kAlreadyExists:
    case ErrorCode::kTooLarge:
    case ErrorCode::kIo:
    case ErrorCode::kCorrupt: return S3Code::kInternalError;
    case ErrorCode::kInvalidArgument: return S3Code::kInvalidArgument;
    case ErrorCode::kDenied: return S3Code::kAccessDenied;
    case ErrorCode::kNotImplemented: return S3Code::kNotImplemented;
    case ErrorCode::kOverloaded: return S3Code::kSlowDown;
    case ErrorCode::kNoSpace: return S3Code::kInsufficientStorage;
    case ErrorCode::kTimeout:
    case ErrorCode::kCancelled:
    case ErrorCode::kUnavailable:
    case ErrorCode::kStale:
    case ErrorCode::kUnknownOutcome: return S3Code::kServiceUnavailable;
    // Certainly not written: a client that asked for a condition decides itself what to do; for any
    // other an automatic retry is right.
    case ErrorCode::kConflict:
      return conditional ? S3Code::kConditionalRequestConflict : S3Code::kSlowDown;
    case ErrorCode::kPreconditionFailed: return S3Code::kPreconditionFailed;
    case ErrorCode::kNotModified: return S3Code::kNotModified;
    case ErrorCode::kNoSuchBucket: return S3Code::kNoSuchBucket;
    case ErrorCode::kNoSuchKey: return S3Code::kNoSuchKey;
    case ErrorCode::kNoSuchVersion: return S3Code::kNoSuchVersion;
    case ErrorCode::kDeleteMarker: return S3Code::kMethodNotAllowed;
    case ErrorCode::kNoSuchUpload: return S3Code::kNoSuchUpload;
    case ErrorCode::kInvalidPart: return S3Code::kInvalidPart;
    case ErrorCode::kInvalidPartOrder: return S3Code::kInvalidPartOrder;
    case ErrorCode::kEntityTooSmall: return S3Code::kEntityTooSmall;
    case ErrorCode::kEntityTooLarge: return S3Code::kEntityTooLarge;
    case ErrorCode::kBucketNotEmpty: return S3Code::kBucketNotEmpty;
    case ErrorCode::kBucketAlreadyExists: return S3Code::kBucketAlreadyExists;
    case ErrorCode::kBucketAlreadyOwnedByYou: return S3Code::kBucketAlreadyOwnedByYou;
    case ErrorCode::kBadDigest: return S3Code::kBadDigest;
    case ErrorCode::kIncompleteBody: return S3Code::kIncompleteBody;
    case ErrorCode::kInvalidRange: return S3Code::kInvalidRange;
  }
  return S3Code::kInternalError;
}

S3Code answer_of(const Error& error, bool conditional) {
  return named_by(error).value_or(default_code(error.code, conditional));
}

std::string as_sentence(std::string_view message) {
  if (message.empty()) return {};
  return upper(message.substr(0, 1)).append(message.substr(1)) + ".";
}

std::string_view client_message(const Error& error, S3Code answer) {
  bool for_client = named_by(error) || error.code == ErrorCode::kNotImplemented ||
                    error.code == ErrorCode::kBadDigest;
  return for_client && !error.message.empty() ? error.message : describe(answer).message;
}

}  // namespace covey
