// Lifecycle: the document with a bucket's rules, and the headers that tell when an object expires.
#pragma once

#include <optional>
#include <string>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

// The header of SettingPut::minimum_size.
inline constexpr std::string_view kMinimumSize = "x-amz-transition-default-minimum-object-size";

// For the table of settings.
Result<std::optional<std::string>> parse_lifecycle(SettingPut& put, const XmlNode& document);
std::string show_lifecycle(std::string_view kept);
void add_lifecycle_headers(std::string_view kept, HttpResponse& reply);

// x-amz-expiration: of an object that was written or is read.
void set_expiration_header(const Call& call, const ObjectInfo& info, HttpResponse& reply);
// x-amz-abort-date, x-amz-abort-rule-id.
void set_abort_headers(const Call& call, WallTime begun, HttpResponse& reply);

}  // namespace covey
