// GetBucketReplication, PutBucketReplication and DeleteBucketReplication.
#pragma once

#include "features/events/core/events.h"
#include "features/replication/core/links.h"
#include "s3gw/ops/call.h"
#include "s3gw/xml/xml.h"

namespace covey {

// The arguments outlive the tasks.
ReplyTask get_link_rules(Call& call, Events& events);
ReplyTask put_link_rules(Call& call, Links& links, Events& events, const XmlNode& document);
ReplyTask delete_link_rules(Call& call, Events& events);
// Errors: InvalidBucketState (the bucket has a rule for a link to another Covey cluster).
Task<Status> may_suspend_versions(Call& call, Links& links);

}  // namespace covey
