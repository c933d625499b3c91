#include "admin/reply.h"

namespace covey {

HttpResponse json_reply(int status, std::string json) {
  HttpResponse response;
  response.status = status;
  response.set("Content-Type", "application/json");
  response.body = Blob::own(std::move(json) + "\n");
  return response;
}

HttpResponse error_reply(const Error& error) {
  int status = 500;
  switch (error.code) {
    case ErrorCode::kInvalid:
    case ErrorCode::kInvalidArgument: status = 400; break;
    case ErrorCode::kNotFound:
    case ErrorCode::kNoSuchBucket: status = 404; break;
    case ErrorCode::kAlreadyExists:
    case ErrorCode::kBucketAlreadyExists:
    case ErrorCode::kBucketAlreadyOwnedByYou:
    case ErrorCode::kBucketNotEmpty:
    case ErrorCode::kPreconditionFailed:
    case ErrorCode::kConflict: status = 409; break;
    case ErrorCode::kDenied: status = 403; break;
    case ErrorCode::kNotImplemented: status = 501; break;
    case ErrorCode::kUnavailable:
    case ErrorCode::kTimeout:
    case ErrorCode::kUnknownOutcome:
    case ErrorCode::kOverloaded: status = 503; break;
    case ErrorCode::kNoSpace: status = 507; break;
    default: break;
  }
  const std::string name(error_name(error.code));
  return reply(status, api::Failure{name, error.message.empty() ? name : error.message});
}

HttpResponse error_reply(ErrorCode code, std::string message) {
  return error_reply(Error{code, std::move(message), {}});
}

HttpResponse text_reply(int status, std::string text) {
  HttpResponse response;
  response.status = status;
  response.set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  response.body = Blob::own(std::move(text));
  return response;
}

}  // namespace covey
