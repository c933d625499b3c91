// <NotificationConfiguration>, read into a bucket's rules and written from them.
// Source: AWS, "PutBucketNotificationConfiguration", S3 API reference.
#pragma once

#include <string>

#include "proto/events.pb.h"
#include "s3gw/ops/call.h"
#include "s3gw/xml/xml.h"

namespace covey {

inline constexpr size_t kFilterBytesMax = 1024;  // of a prefix or a suffix

// Every rule has an id of its own, a well-formed ARN and known events. `names` is not set: it
// depends on the target. Errors: kMalformedXML, kInvalidArgument, kNotImplemented.
Result<rows::EventRules> read_event_rules(Call& call, const XmlNode& document);
std::string show_event_rules(const rows::EventRules& rules);

}  // namespace covey
