// What the audit log keeps of a request to the admin API. docs/operate/logs.md lists the fields.
#pragma once

#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "s3gw/http/http.h"

namespace covey {

// Who gave the command, as the command says.
inline constexpr std::string_view kOperatorHeader = "x-covey-operator";
// The access key that signed a request of the console.
inline constexpr std::string_view kSignerHeader = "x-covey-signer";

// Everything is an act of administration but what only reads.
bool is_act(std::string_view method, std::string_view target);
// One JSON object. `body`: what was sent; only declared fields that hold no secret are kept.
std::string audit_line(const HttpRequest& request, std::string_view body,
                       const HttpResponse& response, WallTime now, std::string_view node);

}  // namespace covey
