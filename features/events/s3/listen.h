// ListenBucketNotification and ListenNotification, MinIO's additions to S3: an answer without an
// end, with one line of JSON for each event.
#pragma once

#include <cstddef>

#include "features/events/core/events.h"
#include "s3gw/ops/call.h"

namespace covey {

inline constexpr size_t kListenersMax = 256;        // of one node
inline constexpr size_t kListenedBucketsMax = 100;  // of one listener

// `listeners` counts the answers under way. It and `events` outlive the answer.
ReplyTask begin_listening(Call& call, Events& events, size_t& listeners);

}  // namespace covey
