// EventService: the door to events.h on a node. It puts the parts together, asks the other nodes
// for what they hold, and answers them.
//
// Loop thread only.
#pragma once

#include <memory>

#include "features/events/core/calls.h"
#include "features/events/core/events.h"
#include "features/events/core/subscriptions.h"

namespace covey {

class EventService final : public Events, public PeerHandler {
 public:
  // Everything outlives it. The caller registers it: peers.serve(PeerService::kEvents, *service).
  struct Deps {
    Runtime runtime;
    Kv& kv;
    RegisterService& registers;
    Peers& peers;
    const Topology& topology;
    EventTargets& targets;
    const uint64_t& backlog_limit_bytes;
  };
  explicit EventService(Deps deps);

  // Before the first call of Events. Returns the jobs that the caller has to run.
  std::vector<Job> start(Buckets& buckets, SinkMaker make_sink);
  // Readers and watchers that wait get their answers now.
  void request_stop() { calls_.stop(); }
  // Saves the cursors, so call it while the other nodes can still be reached. Idempotent.
  Task<void> stop();

  // For features/replication/core.
  Teller& teller() { return teller_; }
  const Backlog& backlog() const { return backlog_; }
  EventCalls& calls() { return calls_; }

  EventTargets& targets() override { return deps_.targets; }
  Task<Status> follow(BucketRef bucket, TimePoint deadline) override;
  Task<SendOutcome> test(TargetRef target, rows::Event event, TimePoint deadline) override;
  Task<Result<std::vector<rows::QueueMessage>>> receive(std::string queue, size_t most,
                                                        Duration hidden, TimePoint until) override;
  Task<Result<bool>> finish(std::string queue, std::string receipt, std::optional<Duration> hidden,
                            TimePoint deadline) override;
  Task<Result<Watched>> watch(BucketRef bucket, std::optional<WatchPosition> from,
                              TimePoint deadline) override;
  Task<Result<std::vector<WatchedEvent>>> next(std::vector<Watched>& watched,
                                               TimePoint until) override;
  std::vector<rows::TargetReport> own_reports() override;
  uint64_t backlog_bytes() const override { return backlog_.bytes(); }
  Task<Reports> reports(TimePoint deadline) override;
  Task<Status> retry(std::string target, TimePoint deadline) override;
  Task<Status> forget(std::string target, TimePoint deadline) override;

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  Task<SendOutcome> test_queue(std::string queue, rows::Event event, TimePoint deadline);
  Task<Status> tell_all(rows::EventCall::Verb verb, std::string target, TimePoint deadline);
  void hand_out(const rows::EventCall& call, rows::EventAnswer& answer);

  Deps deps_;
  EventCalls calls_;
  Backlog backlog_;
  Teller teller_;
  std::unique_ptr<Subscriptions> subscriptions_;  // null before start()
  SinkMaker make_sink_;
  size_t tests_ = 0;       // under way
  size_t next_asked_ = 0;  // the members take turns in being asked first for messages
};

}  // namespace covey
