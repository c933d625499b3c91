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
                  "Some nodes are running a release that does not support events. Try again after "
                  "all nodes have been upgraded.");
}

// Whether the addressed bucket can have events. Errors: kNotImplemented.
inline Status check_has_streams(const Call& call) {
  if (call.bucket->consistency == Consistency::kStrong) return check_events_level(call);
  return s3_error(S3Code::kNotImplemented,
                  "Events require a bucket with `strong` consistency, but this bucket's "
                  "consistency is `available`. Create a bucket with the default consistency.");
}

}  // namespace covey
