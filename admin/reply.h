// Answers of the admin API.
#pragma once

#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "report/json.h"

namespace covey {

HttpResponse reply(int status, const Json& json);
// {"error": its name, "message": what to tell}, with the status that fits.
HttpResponse error_reply(const Error& error);
HttpResponse error_reply(ErrorCode code, std::string message);
// `what` is not there yet.
HttpResponse not_started(std::string_view what);
// Plain text, for /metrics and /health.
HttpResponse text_reply(int status, std::string text);

// Until when an answer waits for other nodes.
inline TimePoint call_deadline(const Clock& clock) { return clock.after(std::chrono::seconds(5)); }

}  // namespace covey
