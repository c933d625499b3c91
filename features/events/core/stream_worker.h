// StreamWorker: tells one event stream while this node holds its partition. It fills an outbox for
// each subscriber, and saves how far each one is. It ends when another node holds the partition, or
// when nothing is left to do.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "features/events/core/stream_saver.h"
#include "store/register/service.h"

namespace covey {

class StreamWorker {
 public:
  struct Deps {
    Runtime runtime;
    RegisterService& registers;
    const EventTargets& targets;
    // When a worker last asked a quorum about a partition's ballot. Its event streams share the
    // ballot.
    std::map<PartitionId, TimePoint>& confirm_asked;
    // The outbox of this target may have something to hand out.
    std::function<void(const std::string& target, const StreamName& stream)> on_ready;
  };
  // Everything in `deps` outlives it.
  StreamWorker(const Deps& deps, StreamName stream)
      : deps_(deps),
        state_(deps.runtime, deps.registers, stream),
        saver_(deps.runtime, deps.registers, deps.targets, state_) {}

  // Completes when the worker has ended, or soon after stop().
  Task<void> run();
  void wake() { woken_.set(); }
  void stop();
  // The bucket was deleted: each subscriber goes when it has been told everything.
  void bucket_deleted();
  // Once a second: notices a lost ballot, and events and saves whose time has come.
  void tick();

  // For outcomes, which count whoever holds the partition, and also while the subscriber has gone.
  Outbox* kept_outbox(const std::string& target);
  // The same, and null unless this node holds the partition and the target is a subscriber.
  Outbox* outbox(const std::string& target);
  // The same, and null unless events may go to the target now. A holder that was replaced without
  // knowing it must not send old events after the new holder has sent later ones.
  Outbox* outbox_to_send(const rows::TargetRow& target);
  // For links, which may send without a confirmed ballot. Null as for outbox(). Borrowed until the
  // caller suspends.
  Subscription* subscription(const std::string& name);
  const Ballot& ballot() const { return state_.ballot(); }
  // Something was taken out of an outbox, or put back.
  void outbox_changed();
  // The subscribers as they were chosen.
  const rows::EventStreamRow& row() const { return state_.row(); }
  OutboxTime now() const { return state_.now(); }

  // Adds to the reports, by target. `backlog`: the positions of the event stream on this node.
  void report(std::map<std::string, rows::TargetReport>& reports, uint64_t backlog);
  // Gives an event that is no change to the targets that want it and have room.
  void tell(const std::string& change_key, const rows::Event& event);
  // The count of the target's dropped changes is to begin again.
  void forgive(const std::string& target);

 private:
  Task<void> wait(bool failed);
  Task<Status> step();
  // False: the worker waits, or has ended.
  Task<Result<bool>> hold();
  Task<Status> fill(std::string name);
  Task<Status> confirm();
  // False: there is nothing to hand out.
  bool announce();
  TimePoint soon() const;

  const Deps& deps_;
  StreamState state_;
  StreamSaver saver_;
  Event woken_;
  bool ended_ = false, stopping_ = false, confirm_wanted_ = false;
  bool idle_ = false;  // nothing to hand out or to save, until a step or an outbox changes that
  std::optional<TimePoint> lost_since_, taken_at_, confirmed_;
  uint32_t contests_ = 0;  // take-overs in a row that this node soon lost again
};

}  // namespace covey
