// LinkWalk: all versions and graves of a bucket in a partition, a page at a time. A link walks for
// the objects that were there before it, and after its changes were dropped.
//
// The heads come first: a version that moves aside meanwhile is met among the past ones, and one
// that becomes the head again keeps its row there.
#pragma once

#include <string>
#include <vector>

#include "features/replication/core/waiting.h"
#include "store/register/event_stream_holder.h"

namespace covey {

struct LinkWalk {
  uint64_t number = 0;  // Subscriber::walk
  Ballot ballot;
  std::vector<Waiting> page;       // falling
  std::optional<std::string> end;  // where the walk goes on behind the page; nullopt: none was read

  // Reads the page that begins at `at`, a Subscriber::walk_at. `subscriber` has the prefixes.
  // `plain`: past versions are left out.
  Task<Status> fetch(EventStreamHolder& holder, StreamName stream, rows::Subscriber subscriber,
                     std::string at, bool plain, TimePoint deadline);
};

}  // namespace covey
