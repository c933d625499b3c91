// FeedWorker: tells one feed while this node holds its partition. It fills an outbox for each
// subscriber, and saves how far each one is. It ends when another node holds the partition, or when
// nothing is left to do.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "store/feed/outbox.h"
#include "store/register/service.h"

namespace covey {

class FeedWorker {
 public:
  struct Deps {
    Runtime runtime;
    RegisterService& registers;
    const EventTargets& targets;
    // The outbox of this target may have something to hand out.
    std::function<void(const std::string& target, const FeedName& feed)> on_ready;
  };
  // Everything in `deps` outlives it.
  FeedWorker(const Deps& deps, FeedName feed) : deps_(deps), feed_(feed) {}

  // Completes when the worker has ended, or soon after stop().
  Task<void> run();
  void wake() { woken_.set(); }
  void stop();
  // The bucket was deleted: each subscriber goes when it has been told everything.
  void bucket_deleted();
  // Once a second: notices a lost ballot, and events and saves whose time has come.
  void tick();

  // Null unless the target is a subscriber. For outcomes, which count whoever holds the partition.
  Outbox* kept_outbox(const std::string& target);
  // The same, and null unless this node holds the partition.
  Outbox* outbox(const std::string& target);
  // The same, and null unless events may go to the target now. A holder that was replaced without
  // knowing it must not send old events after the new holder has sent later ones.
  Outbox* outbox_to_send(const rows::TargetRow& target);
  // Something was taken out of an outbox, or put back.
  void outbox_changed();
  // The subscribers as they were chosen.
  const rows::FeedRow& row() const { return row_; }
  OutboxTime now() const { return {deps_.runtime.clock.now(), deps_.runtime.clock.wall_now()}; }

  // Adds to the reports, by target. `backlog`: the positions of the feed on this node.
  void report(std::map<std::string, rows::TargetReport>& reports, uint64_t backlog);
  // The count of the target's dropped changes is to begin again.
  void forgive(const std::string& target);

 private:
  struct Subscription {
    Outbox outbox;
    size_t passed = 0;   // positions that were read since the cursor was saved
    bool behind = true;  // the last page did not reach the end of the feed
    bool gone = false;   // only its waiting rows are left to remove
    bool forgive = false;
  };
  bool holds() const;
  Task<void> wait(bool failed);
  Task<Status> step();
  // False: the worker waits, or has ended.
  Task<Result<bool>> hold();
  Task<Status> load_waiting();
  Status follow_row();
  Subscription& subscription(const std::string& name, const Rank& cursor);
  Task<Status> fill(std::string name);
  Task<Status> confirm();
  void announce();

  // ---- feed_saving.cpp
  bool unsaved() const;
  bool save_due() const;
  Task<Status> save();
  Task<Status> save_waiting(std::string name);
  Task<Status> save_cursors();
  Task<Status> end_subscribers();
  Task<Status> write_waiting(std::string name, Outbox::Row row, bool remove);
  Task<Status> write_feed(rows::FeedMutation::Kind kind, rows::FeedRow named);
  TimePoint soon() const;

  const Deps& deps_;
  const FeedName feed_;
  Ballot ballot_;  // under which the outboxes were loaded
  std::string row_bytes_;
  rows::FeedRow row_;
  std::map<std::string, Subscription> subscriptions_;  // of targets; only step() adds and removes
  Event woken_;
  bool ended_ = false, stopping_ = false, deleted_ = false, confirm_wanted_ = false;
  std::optional<TimePoint> lost_since_, taken_at_, confirmed_;
  Duration patience_{0};  // before this node takes the partition over
  TimePoint saved_;
};

}  // namespace covey
