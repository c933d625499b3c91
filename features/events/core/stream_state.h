// StreamState: what the holder knows of one event stream under one ballot: the stream row as it was
// chosen, and an outbox for each target. A StreamWorker fills it, and a StreamSaver stores it.
#pragma once

#include <map>
#include <string>

#include "base/async/runtime.h"
#include "features/events/core/outbox.h"
#include "store/register/service.h"

namespace covey {

struct Subscription {
  Outbox outbox;
  size_t passed = 0;   // positions that were read since the cursor was saved
  bool behind = true;  // the last page did not reach the end of the event stream
  bool gone = false;   // only its waiting rows are left to remove
  bool forgive = false;
  // Of a link: how far the walk with this number is, as Subscriber::walk_at.
  uint64_t walk = 0;
  std::string walk_at;
  bool wants_walk = false;
  uint64_t passed_over = 0;  // is not saved yet
};

class StreamState {
 public:
  // `registers` outlives it.
  StreamState(Runtime runtime, RegisterService& registers, StreamName name)
      : runtime_(runtime), registers_(registers), name_(name) {}

  const StreamName& name() const { return name_; }
  // Under which the outboxes were loaded.
  const Ballot& ballot() const { return ballot_; }
  bool holds() const { return registers_.streams().held(name_.partition) == ballot_; }
  const rows::EventStreamRow& row() const { return row_; }
  // Of targets. Only the worker's steps add and remove them, by load() and follow_row().
  std::map<std::string, Subscription>& subscriptions() { return subscriptions_; }
  OutboxTime now() const { return {runtime_.clock.now(), runtime_.clock.wall_now()}; }

  // Begins with the ballot that this node has now, if any, and reads the waiting rows.
  Task<Status> load();
  // Takes over what the stream row says now. Errors: kStale (the ballot was lost).
  Status follow_row(bool taken_over = false);

 private:
  Subscription& subscription(const std::string& target, const Rank& cursor);

  Runtime runtime_;
  RegisterService& registers_;
  const StreamName name_;
  Ballot ballot_;
  std::string row_bytes_;
  rows::EventStreamRow row_;
  std::map<std::string, Subscription> subscriptions_;
};

}  // namespace covey
