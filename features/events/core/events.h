// Events: what the gateway and the admin API ask of the event streams of all buckets. Any node
// answers for the whole cluster. docs/guide/notifications.md says what users may rely on.
//
// Errors, beside those named: kUnavailable.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "features/events/core/rules.h"
#include "features/events/core/sink.h"
#include "features/events/core/targets.h"

namespace covey {

// An event that a target refuses, or that no reader of a queue deletes, is given up after this.
inline constexpr std::chrono::hours kGiveUpAfter{4 * 24};
// A watcher can go on from a position that is at most this old.
inline constexpr std::chrono::minutes kWatchKept{15};

// Where a watcher is in the event stream of one bucket: a rank for each partition of the bucket.
struct WatchPosition {
  BucketId bucket;
  std::map<PartitionId, std::string> ranks;  // a partition is missing until its holder has answered

  // Printable, and safe in a URL.
  std::string text() const;
  static std::optional<WatchPosition> parse(std::string_view text);
};
struct Watched {
  BucketRef bucket;
  WatchPosition position;
};
struct WatchedEvent {
  rows::Event event;
  std::string position;  // WatchPosition::text() of its bucket: who goes on there gets what follows
};

class Events {
 public:
  virtual ~Events() = default;

  virtual EventTargets& targets() = 0;

  // Makes the event streams of the bucket follow its settings: when it completes, every later
  // change is told by these rules. Call it after a change of kNotificationSetting or
  // kReplicationSetting, and before that setting is shown. It only reads where nothing is to do.
  // REQUIRES: the bucket is strong, and the cluster's level is kEventsLevel or the bucket has no
  // rules.
  virtual Task<Status> follow(BucketRef bucket, TimePoint deadline) = 0;

  // Sends one event from this node, at once and once, over a connection of its own; the target need
  // not be stored. Into a queue it goes only while some bucket has a rule for that queue.
  virtual Task<SendOutcome> test(TargetRef target, rows::Event event, TimePoint deadline) = 0;

  // ---- queues

  // Up to `most` messages, which nobody else gets for `hidden`. It waits until `until` for the
  // first one, and ends early when this node stops.
  virtual Task<Result<std::vector<rows::QueueMessage>>> receive(std::string queue, size_t most,
                                                                Duration hidden,
                                                                TimePoint until) = 0;
  // Deletes a message, or with `hidden` shows it again after that time. False: the message is not
  // held under this receipt any more, and may come again. Errors: kInvalid (it is no receipt).
  virtual Task<Result<bool>> finish(std::string queue, std::string receipt,
                                    std::optional<Duration> hidden, TimePoint deadline) = 0;

  // ---- watchers

  // Has the bucket's changes recorded for a while, and returns the position of this moment, or
  // `from` if it is given. Errors: kInvalid (`from` is of another bucket). REQUIRES: as follow(),
  // and the level is kEventsLevel.
  virtual Task<Result<Watched>> watch(BucketRef bucket, std::optional<WatchPosition> from,
                                      TimePoint deadline) = 0;
  // The next events of these buckets, of all kinds; moves their positions and keeps their recording
  // on. It waits until `until` for the first one. `watched` outlives the call. Errors: kStale (a
  // position is too old), kNoSuchBucket, kCancelled (this node stops).
  virtual Task<Result<std::vector<WatchedEvent>>> next(std::vector<Watched>& watched,
                                                       TimePoint until) = 0;

  // ---- for operators

  // Of the partitions that this node holds: one for each target that they feed, or have
  // fed.
  virtual std::vector<rows::TargetReport> own_reports() = 0;
  // The bytes of all changes that this node keeps for subscribers.
  virtual uint64_t backlog_bytes() const = 0;
  struct Reports {
    std::vector<rows::TargetReport> targets;  // summed over the nodes, by name
    std::vector<NodeId> silent;               // live members that did not answer
  };
  virtual Task<Reports> reports(TimePoint deadline) = 0;
  // Events that were refused or given up are tried again at once.
  virtual Task<Status> retry(std::string target, TimePoint deadline) = 0;
  // They are deleted, and the count of dropped changes begins again.
  virtual Task<Status> forget(std::string target, TimePoint deadline) = 0;
};

}  // namespace covey
