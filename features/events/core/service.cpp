#include "features/events/core/service.h"

#include <algorithm>

#include "features/events/core/watch.h"

namespace covey {
namespace {

constexpr size_t kTestsMax = 16;
constexpr size_t kReceivedMax = 100;  // in one answer
constexpr Duration kQueueTestWithin = std::chrono::seconds(3);
constexpr Duration kReceiveCallWithin = std::chrono::seconds(2);

// Names the outbox and its event, and the node that has them.
struct Receipt {
  uint64_t node = 0;  // node_tag()
  StreamName stream;
  uint64_t id = 0;

  std::string text() const {
    std::string bytes;
    Writer w(bytes);
    w.u64(node), w.u32(stream.partition), w.raw(stream.bucket.view()), w.u64(id);
    return hex_encode(bytes);
  }
  static std::optional<Receipt> parse(std::string_view text) {
    const std::string bytes = hex_decode(text).value_or("");
    Reader r(bytes);
    Receipt receipt;
    receipt.node = r.u64();
    const PartitionId partition = r.u32();
    receipt.stream = stream_of(partition, r.raw(BucketId::kSize));
    receipt.id = r.u64();
    return r.done() ? std::optional(receipt) : std::nullopt;
  }
};

int64_t earliest(int64_t a, int64_t b) { return a == 0 || (b != 0 && b < a) ? b : a; }

void add_report(rows::TargetReport& sum, const rows::TargetReport& more) {
  sum.set_name(more.name());
  sum.set_waiting(sum.waiting() + more.waiting());
  sum.set_oldest_ms(earliest(sum.oldest_ms(), more.oldest_ms()));
  sum.set_in_flight(sum.in_flight() + more.in_flight());
  sum.set_refused(sum.refused() + more.refused());
  sum.set_given_up(sum.given_up() + more.given_up());
  sum.mutable_aside()->MergeFrom(more.aside());
  sum.set_dropped(sum.dropped() + more.dropped());
  sum.set_dropped_ms(std::max(sum.dropped_ms(), more.dropped_ms()));
  sum.set_sent(sum.sent() + more.sent());
  sum.set_failures(sum.failures() + more.failures());
  if (more.error().empty()) return;
  if (sum.error().empty()) sum.set_error(more.error()), sum.set_error_node(more.error_node());
  sum.set_failing_since_ms(earliest(sum.failing_since_ms(), more.failing_since_ms()));
}

}  // namespace

EventService::EventService(Deps deps)
    : deps_(deps),
      calls_(deps.runtime, deps.peers, deps.topology),
      backlog_(deps.runtime, deps.kv, deps.registers, deps.backlog_limit_bytes),
      teller_(deps.runtime, deps.registers, deps.targets, backlog_) {}

std::vector<Job> EventService::start(Buckets& buckets, SinkMaker make_sink) {
  make_sink_ = make_sink;
  subscriptions_ = std::make_unique<Subscriptions>(deps_.runtime, deps_.registers, deps_.topology,
                                                   buckets, teller_);
  return {backlog_.job(), teller_.start(std::move(make_sink)), subscriptions_->job()};
}

Task<void> EventService::stop() {
  request_stop();
  return teller_.stop();
}

Task<Status> EventService::follow(BucketRef bucket, TimePoint deadline) {
  return subscriptions_->follow(std::move(bucket), deadline);
}

Task<SendOutcome> EventService::test(TargetRef target, rows::Event event, TimePoint deadline) {
  if (target->kind() == rows::TargetRow::QUEUE)
    co_return co_await test_queue(target->name(), std::move(event), deadline);
  if (tests_ == kTestsMax)
    co_return SendOutcome{SendOutcome::Kind::kAway, "too many tests are in progress; try again"};
  ++tests_;
  const std::unique_ptr<EventSink> sink = make_sink_(*target);
  Clock& clock = deps_.runtime.clock;
  const TimerId late = clock.schedule(deadline, [&sink] { sink->interrupt(); });
  std::vector<rows::Event> one;
  one.push_back(std::move(event));
  std::vector<SendOutcome> outcomes = co_await sink->send(std::move(one));
  clock.cancel(late);
  --tests_;
  co_return std::move(outcomes.at(0));
}

// ---- queues

// A bucket that has just got its rule may not have its outboxes yet.
Task<SendOutcome> EventService::test_queue(std::string queue, rows::Event event,
                                           TimePoint deadline) {
  rows::EventCall call;
  call.set_verb(rows::EventCall::INJECT), call.set_target(queue);
  *call.mutable_event() = std::move(event);
  const TimePoint until = std::min(deadline, deps_.runtime.clock.after(kQueueTestWithin));
  for (int looks = 1;; ++looks) {
    for (const NodeId& node : calls_.members()) {
      auto answer = co_await calls_.ask(node, call, deadline);
      if (answer && answer->done())
        co_return SendOutcome{SendOutcome::Kind::kTaken, "the test message was queued"};
    }
    const bool go_on = co_await calls_.pause(looks, until);
    if (!go_on)
      co_return SendOutcome{
          SendOutcome::Kind::kAway,
          "a queue accepts messages only while at least one bucket has a rule for it"};
  }
}

// One node after the other, so that no message is hidden that the reader does not get.
Task<Result<std::vector<rows::QueueMessage>>> EventService::receive(std::string queue, size_t most,
                                                                    Duration hidden,
                                                                    TimePoint until) {
  rows::EventCall call;
  call.set_verb(rows::EventCall::RECEIVE), call.set_target(queue);
  call.set_hidden_ms(ms_of(hidden));
  std::vector<rows::QueueMessage> messages;
  for (int looks = 1;; ++looks) {
    const std::vector<NodeId> nodes = calls_.members();
    const size_t start = next_asked_++;
    for (size_t i = 0; i < nodes.size() && messages.size() < most; ++i) {
      call.set_most(static_cast<uint32_t>(most - messages.size()));
      auto answer = co_await calls_.ask(nodes[(start + i) % nodes.size()], call,
                                        deps_.runtime.clock.after(kReceiveCallWithin));
      if (!answer) continue;
      for (rows::QueueMessage& one : *answer->mutable_messages())
        messages.push_back(std::move(one));
    }
    if (!messages.empty()) co_return messages;
    const bool go_on = co_await calls_.pause(looks, until);
    if (!go_on) co_return messages;
  }
}

void EventService::hand_out(const rows::EventCall& call, rows::EventAnswer& answer) {
  const TargetRef queue = deps_.targets.find(call.target());
  if (!queue || queue->kind() != rows::TargetRow::QUEUE) return;
  const size_t most = std::min<size_t>(call.most(), kReceivedMax);
  for (EventTicket& one :
       teller_.receive(*queue, most, std::chrono::milliseconds(call.hidden_ms()))) {
    rows::QueueMessage& message = *answer.add_messages();
    *message.mutable_event() = std::move(one.handed.event);
    message.set_receipt(Receipt{node_tag(deps_.peers.self()), one.stream, one.handed.id}.text());
    message.set_receives(one.handed.tries), message.set_first_received_ms(one.handed.first_ms);
  }
}

Task<Result<bool>> EventService::finish(std::string queue, std::string receipt,
                                        std::optional<Duration> hidden, TimePoint deadline) {
  const std::optional<Receipt> parsed = Receipt::parse(receipt);
  if (!parsed) co_return fail(ErrorCode::kInvalid, "invalid receipt handle");
  rows::EventCall call;
  call.set_verb(rows::EventCall::FINISH), call.set_target(queue), call.set_receipt(receipt);
  call.set_hidden_ms(hidden ? ms_of(*hidden) : -1);
  for (const NodeId& node : calls_.members()) {
    if (node_tag(node) != parsed->node) continue;
    auto answer = co_await calls_.ask(node, call, deadline);
    if (!answer)
      co_return fail(ErrorCode::kUnavailable, "the node that stores the message is not responding");
    co_return answer->done();
  }
  co_return false;
}

// ---- watchers

Task<Result<Watched>> EventService::watch(BucketRef bucket, std::optional<WatchPosition> from,
                                          TimePoint deadline) {
  return begin_watch(calls_, *subscriptions_, std::move(bucket), std::move(from), deadline);
}

Task<Result<std::vector<WatchedEvent>>> EventService::next(std::vector<Watched>& watched,
                                                           TimePoint until) {
  return next_watched(calls_, *subscriptions_, deps_.runtime.clock, watched, until);
}

// ---- for operators

std::vector<rows::TargetReport> EventService::own_reports() {
  std::vector<rows::TargetReport> all = teller_.reports();
  for (rows::TargetReport& one : all)
    if (!one.error().empty()) one.set_error_node(std::string(deps_.peers.self().view()));
  return all;
}

Task<Events::Reports> EventService::reports(TimePoint deadline) {
  rows::EventCall call;
  call.set_verb(rows::EventCall::REPORT);
  const std::vector<EventCalls::Answer> answers =
      co_await calls_.ask_all(calls_.members(), std::move(call), deadline);
  Reports all;
  std::map<std::string, rows::TargetReport> by_name;
  for (const EventCalls::Answer& one : answers) {
    if (!one.answer) all.silent.push_back(one.node);
    if (!one.answer) continue;
    for (const rows::TargetReport& report : one.answer->reports())
      add_report(by_name[report.name()], report);
  }
  for (auto& [name, report] : by_name) all.targets.push_back(std::move(report));
  co_return all;
}

Task<Status> EventService::retry(std::string target, TimePoint deadline) {
  return tell_all(rows::EventCall::RETRY, std::move(target), deadline);
}

Task<Status> EventService::forget(std::string target, TimePoint deadline) {
  return tell_all(rows::EventCall::FORGET, std::move(target), deadline);
}

Task<Status> EventService::tell_all(rows::EventCall::Verb verb, std::string target,
                                    TimePoint deadline) {
  rows::EventCall call;
  call.set_verb(verb), call.set_target(target);
  const std::vector<EventCalls::Answer> answers =
      co_await calls_.ask_all(calls_.members(), std::move(call), deadline);
  for (const EventCalls::Answer& one : answers)
    if (!one.answer) co_return fail(ErrorCode::kUnavailable, "a node is not responding; try again");
  co_return Status();
}

// ---- for other nodes

Task<Result<PeerMessage>> EventService::serve(NodeId, PeerMessage request) {
  rows::EventCall call;
  if (!call.ParseFromString(request.head))
    co_return fail(ErrorCode::kInvalid, "cannot decode an event stream request");
  rows::EventAnswer answer;
  switch (call.verb()) {
    case rows::EventCall::RECEIVE: hand_out(call, answer); break;
    case rows::EventCall::FINISH: {
      const Receipt receipt = Receipt::parse(call.receipt()).value_or(Receipt());
      std::optional<Duration> hidden;
      if (call.hidden_ms() >= 0) hidden = std::chrono::milliseconds(call.hidden_ms());
      answer.set_done(teller_.finish(call.target(), receipt.stream, receipt.id, hidden));
      break;
    }
    case rows::EventCall::INJECT:
      answer.set_done(teller_.inject(call.target(), call.event()));
      break;
    case rows::EventCall::REPORT:
      for (rows::TargetReport& one : own_reports()) *answer.add_reports() = std::move(one);
      break;
    case rows::EventCall::RETRY: teller_.retry(call.target()); break;
    case rows::EventCall::FORGET: teller_.forget(call.target()); break;
    case rows::EventCall::WATCH:
      answer = co_await answer_watch(deps_.registers, deps_.runtime, std::move(call));
      break;
    default: co_return fail(ErrorCode::kInvalid, "unknown event stream request; upgrade this node");
  }
  PeerMessage reply;
  reply.head = answer.SerializeAsString();
  co_return reply;
}

}  // namespace covey
