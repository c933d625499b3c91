// The setting ?object-lock of a bucket (settings.cpp), and what locks refuse.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

Result<std::optional<std::string>> parse_object_lock(SettingPut& put, const XmlNode& root);
std::string show_object_lock(std::string_view kept);

// An error of the store, which tells the client when a lock is the reason.
Error explain_lock(Error error);

}  // namespace covey
