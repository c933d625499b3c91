// Shortcut: the changes of an event stream that a link has not sent, the last one first. It reads
// only this replica's positions, and is never saved: the outbox sends whatever the shortcut misses.
#pragma once

#include <vector>

#include "features/replication/core/waiting.h"
#include "store/register/positions.h"

namespace covey {

class Shortcut {
 public:
  // `positions` outlives it.
  Shortcut(Runtime runtime, const Positions& positions, StreamName stream)
      : runtime_(runtime), positions_(positions), stream_(stream) {}

  bool on() const { return on_; }
  // With the changes after `cursor`.
  void begin(const Rank& cursor);
  void end();

  // Whether fetch() would find something that comes before what take() has.
  bool stale() const;
  // Only keys with one of the link's prefixes, if it names some. `cursor`: the outbox is there.
  Task<Status> fetch(LinkRef link, Rank cursor);
  std::vector<Waiting> take(size_t most, bool distinct) { return take_load(page_, most, distinct); }
  // The line has failed on these.
  void put_back(const std::vector<Waiting>& things);

 private:
  struct Range {
    Rank after, last;
  };
  Status read(const Range& range, const rows::LinkRow& link);

  Runtime runtime_;
  const Positions& positions_;
  const StreamName stream_;
  bool on_ = false;
  Rank top_;                   // no range reaches above
  std::vector<Range> ranges_;  // each has a page of positions at most; the next one is the last
  std::vector<Waiting> page_;  // rising
};

}  // namespace covey
