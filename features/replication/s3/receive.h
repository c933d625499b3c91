// The requests that another cluster sends over a link. Their bodies are messages of Covey's own.
//
// The HTTP server never cancels a handler. So the work goes on to its end if the connection breaks
// after the body has arrived.
#pragma once

#include "features/replication/core/links.h"
#include "features/replication/s3/service.h"
#include "s3gw/ops/call.h"

namespace covey {

// Both check the sender's rights before they read the body. The arguments outlive the tasks.
ReplyTask serve_link_call(Call& call, Links& links);
ReplyTask serve_user_sync_call(Call& call, UserSyncDoor& users);

}  // namespace covey
