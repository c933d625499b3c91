// Teller: the event streams that this node tells, and the targets that it sends to. It starts a
// StreamWorker for each event stream whose partition this node holds or ought to hold, and brings
// their outboxes together with the pushers and the readers of queues.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "features/events/core/backlog.h"
#include "features/events/core/pusher.h"
#include "features/events/core/stream_worker.h"

namespace covey {

class Teller {
 public:
  // Everything outlives it.
  Teller(Runtime runtime, RegisterService& registers, const EventTargets& targets,
         const Backlog& backlog);

  // Returns the job that looks for event streams to tell.
  Job start(SinkMaker make_sink);
  // Saves the cursors, and completes when nothing runs. Idempotent.
  Task<void> stop();

  // Of the messages that this node has for the queue.
  std::vector<EventTicket> receive(const rows::TargetRow& queue, size_t most, Duration hidden);
  // As Events::finish.
  bool finish(const std::string& queue, const StreamName& stream, uint64_t id,
              std::optional<Duration> hidden);
  // Puts an event that is no change into an outbox of the target: one of the event's bucket, if it
  // names one. False: this node has none.
  bool inject(const std::string& target, rows::Event event);

  std::vector<rows::TargetReport> reports();
  void retry(const std::string& target);
  void forget(const std::string& target);

  // The event streams that have a worker, by the names of their buckets.
  std::multimap<std::string, StreamName> told() const;
  void bucket_deleted(const StreamName& stream);
  // There is no target and no link, and this node tells no event stream.
  bool idle() const { return workers_.empty() && targets_.list().empty() && !links.any(); }

  // features/replication/core takes what the outboxes of links have.
  struct {
    std::function<bool()> any = [] { return false; };
    // The link's outbox in this event stream may have something to hand out, or its walk may go on.
    std::function<void(const std::string& link, const StreamName& stream)> ready;
  } links;
  // Null: this node does not tell the event stream. Borrowed until the caller suspends.
  StreamWorker* find(const StreamName& stream);
  const std::map<StreamName, std::unique_ptr<StreamWorker>>& workers() const { return workers_; }

 private:
  // The event streams whose outboxes may have events for one target. They take turns.
  struct Ready {
    std::set<StreamName> streams;
    StreamName last;
  };
  using HandOut = std::function<std::vector<Outbox::Handed>(Outbox&, size_t, const OutboxTime&)>;

  Task<Status> tick();
  void wake(const StreamName& stream);
  Task<void> run_worker(StreamName stream);
  void ready(const std::string& target, const StreamName& stream);
  std::vector<EventTicket> take(const rows::TargetRow& target, size_t most,
                                const HandOut& hand_out);
  bool sent(const std::string& target, const EventTicket& ticket, const SendOutcome& outcome);

  Runtime runtime_;
  RegisterService& registers_;
  const EventTargets& targets_;
  const Backlog& backlog_;
  std::map<PartitionId, TimePoint> confirm_asked_;
  StreamWorker::Deps worker_deps_;
  Pusher::Deps pusher_deps_;
  Scope worker_scope_, pusher_scope_;
  bool running_ = false;
  std::map<StreamName, std::unique_ptr<StreamWorker>> workers_;
  std::map<std::string, std::unique_ptr<Pusher>> pushers_;
  std::map<std::string, Ready> ready_;
  std::map<std::string, uint64_t> deleted_;  // messages, by queue
};

}  // namespace covey
