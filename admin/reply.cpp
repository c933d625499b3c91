#include "admin/reply.h"

#include <fmt/format.h>

namespace covey {

HttpResponse reply(int status, const Json& json) {
  HttpResponse response;
  response.status = status;
  response.set("Content-Type", "application/json");
  response.body = Blob::own(dump(json) + "\n");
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
  Json json;
  json["error"] = std::string(error_name(error.code));
  json["message"] = error.message.empty() ? std::string(error_name(error.code)) : error.message;
  return reply(status, json);
}

HttpResponse error_reply(ErrorCode code, std::string message) {
  return error_reply(Error{code, std::move(message), {}});
}

HttpResponse not_started(std::string_view what) {
  return error_reply(ErrorCode::kUnavailable,
                     fmt::format("{} has not started yet; try again in a moment", what));
}

HttpResponse text_reply(int status, std::string text) {
  HttpResponse response;
  response.status = status;
  response.set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  response.body = Blob::own(std::move(text));
  return response;
}

}  // namespace covey
