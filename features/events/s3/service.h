// What a node needs to have the events of buckets served on its S3 port.
#pragma once

#include <memory>

#include "s3gw/ops/gateway.h"

namespace covey {

class Events;

// `events` outlives the API, and the API outlives its answers.
std::unique_ptr<EventApi> make_event_api(Events& events);

}  // namespace covey
