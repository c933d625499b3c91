// One request to the admin socket. Blocking: commands have nothing else to do.
#pragma once

#include <string>

#include "base/core/result.h"
#include "config/config.h"
#include "report/json.h"

namespace covey {

struct AdminReply {
  int status = 0;
  Json json;
};

inline constexpr size_t kAdminReplyBytesMax = 64 << 20;
inline constexpr int kAnswerWithinSeconds = 30;

// Asks the node that has these settings. Errors: kUnavailable (nobody listens there: says why, and
// how to start it), kIo.
Result<AdminReply> ask_admin(const Config& config, const std::string& method,
                             const std::string& target, const Json& body = {},
                             int within_s = kAnswerWithinSeconds);

}  // namespace covey
