// Watching a bucket. A watcher has no cursor in the feed: it keeps its own position, and asks the
// holders for what follows. One subscriber stands for all watchers, and holds the floor back for
// kWatchKept at least.
#pragma once

#include "features/events/core/calls.h"
#include "features/events/core/subscriptions.h"

namespace covey {

// The watcher's side. As Events::watch and Events::next.
Task<Result<Watched>> begin_watch(FeedCalls& calls, Subscriptions& subscriptions, BucketRef bucket,
                                  std::optional<WatchPosition> from, TimePoint deadline);
Task<Result<std::vector<WatchedEvent>>> next_watched(FeedCalls& calls, Subscriptions& subscriptions,
                                                     const Clock& clock,
                                                     std::vector<Watched>& watched,
                                                     TimePoint until);

// The holder's side: the feeds of `call` that this node holds.
Task<rows::FeedAnswer> answer_watch(RegisterService& registers, Runtime runtime,
                                    rows::FeedCall call);

}  // namespace covey
