// Events as JSON, in AWS's format or in MinIO's. Pure, so any thread may call these.
// Source: AWS, "Event message structure", S3 user guide.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "proto/events.pb.h"

namespace covey {

// The name with its "s3:", as the format has it: "s3:ObjectCreated:Put".
std::string_view event_name(rows::ChangeRow::Name name, rows::TargetRow::Format format);

// One message with a record for each event. A test event has a message of its own form.
// REQUIRES: there is an event; a test event is the only one.
std::string event_message(std::span<const rows::Event> events, rows::TargetRow::Format format,
                          std::string_view region);

// 32 hexadecimal digits, the same each time that the event is sent: for receivers that drop
// duplicates.
std::string event_id(const rows::Event& event);

// s3:TestEvent. `bucket` may be empty.
rows::Event test_event(std::string bucket, std::string request_id, WallTime now);

}  // namespace covey
