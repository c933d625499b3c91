// Answers of the admin API.
#pragma once

#include <string>

#include "proto/admin.api.h"
#include "s3gw/http/http.h"

namespace covey {

HttpResponse json_reply(int status, std::string json);
template <class Message>
HttpResponse reply(int status, const Message& message) {
  return json_reply(status, api::write_json(message));
}
// An api::Failure, with the status that fits.
HttpResponse error_reply(const Error& error);
HttpResponse error_reply(ErrorCode code, std::string message);
// Plain text, for /metrics and /health.
HttpResponse text_reply(int status, std::string text);

}  // namespace covey
