// The settings that give a bucket's event stream its subscribers: the rules for events, and those
// for links.
#pragma once

#include <optional>
#include <string>

#include "features/events/core/events.h"
#include "s3gw/ops/call.h"

namespace covey {

// The arguments outlive the tasks.

// When it completes, every later change of the bucket is told by the rules in `bucket`.
Task<Status> follow_rules(Call& call, Events& events, BucketRef bucket);
// Stores one setting of the addressed bucket (nullopt: removes it), then as follow_rules().
Task<Status> keep_rules(Call& call, Events& events, const char* setting,
                        std::optional<std::string> stored);

}  // namespace covey
