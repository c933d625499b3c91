// CORS: the document that says which web pages may use a bucket, and the headers by which browsers
// are told.
#pragma once

#include <optional>
#include <string>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

// For the table of settings.
Result<std::optional<std::string>> parse_cors(SettingPut& put, const XmlNode& document);
std::string show_cors(std::string_view kept);

// Tells the browser whether the page that asked may see this answer, also an error. For requests
// that name an origin.
Task<void> add_cors_headers(Call& call, HttpResponse& reply);

}  // namespace covey
