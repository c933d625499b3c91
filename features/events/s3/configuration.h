// GetBucketNotificationConfiguration and PutBucketNotificationConfiguration.
#pragma once

#include "features/events/core/events.h"
#include "s3gw/ops/call.h"
#include "s3gw/xml/xml.h"

namespace covey {

// The arguments outlive the tasks.
ReplyTask get_event_rules(Call& call, Events& events);
ReplyTask put_event_rules(Call& call, Events& events, const XmlNode& document);

}  // namespace covey
