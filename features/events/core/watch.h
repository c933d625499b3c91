// Watching a bucket. A watcher has no cursor in the event stream: it keeps its own position, and
// asks the holders for what follows. One subscriber stands for all watchers, and holds the floor
// back for kWatchKept at least.
#pragma once

#include "features/events/core/calls.h"
#include "features/events/core/subscriptions.h"

namespace covey {

// The watcher's side. As Events::watch and Events::next.
Task<Result<Watched>> begin_watch(EventCalls& calls, Subscriptions& subscriptions, BucketRef bucket,
                                  std::optional<WatchPosition> from, TimePoint deadline);
Task<Result<std::vector<WatchedEvent>>> next_watched(EventCalls& calls,
                                                     Subscriptions& subscriptions,
                                                     const Clock& clock,
                                                     std::vector<Watched>& watched,
                                                     TimePoint until);

// The holder's side: the event streams of `call` that this node holds.
Task<rows::EventAnswer> answer_watch(RegisterService& registers, Runtime runtime,
                                     rows::EventCall call);

}  // namespace covey
