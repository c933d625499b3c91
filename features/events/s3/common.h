// What the three ways to events share: rules, queues and listeners.
#pragma once

#include <chrono>

#include "proto/protocol.h"
#include "s3gw/ops/call.h"

namespace covey {

// A request that waits for events looks this often whether it should end (HttpBody::ending).
inline constexpr Duration kWaitSlice = std::chrono::milliseconds(500);

// Errors: kNotImplemented.
inline Status check_events_level(const Call& call) {
  const auto& level = call.gateway.settings().level;
  if (!level || level() >= kEventsLevel) return {};
  return s3_error(S3Code::kNotImplemented,
                  "Some nodes run a release that knows no events: try again when all have been "
                  "upgraded.");
}

// Whether the addressed bucket can have events. Errors: kNotImplemented.
inline Status check_has_streams(const Call& call) {
  if (call.bucket->consistency == Consistency::kStrong) return check_events_level(call);
  return s3_error(S3Code::kNotImplemented,
                  "Events need a strong bucket, and this one is available. Create a bucket with "
                  "the default consistency.");
}

}  // namespace covey
