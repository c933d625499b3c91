#include "features/events/core/teller.h"

#include "features/events/core/tables.h"

namespace covey {
namespace {

constexpr Duration kTellerTick = std::chrono::seconds(1);

}  // namespace

Teller::Teller(Runtime runtime, RegisterService& registers, const EventTargets& targets,
               const Backlog& backlog)
    : runtime_(runtime),
      registers_(registers),
      targets_(targets),
      backlog_(backlog),
      worker_deps_{runtime, registers, targets, confirm_asked_, {}},
      pusher_deps_{runtime, targets, {}, {}, {}} {
  worker_deps_.on_ready = [this](const std::string& target, const StreamName& stream) {
    ready(target, stream);
  };
  pusher_deps_.take = [this](const rows::TargetRow& target, size_t most) {
    return take(target, most, [](Outbox& outbox, size_t left, const OutboxTime& at) {
      return outbox.to_send(left, at);
    });
  };
  pusher_deps_.sent = [this](const std::string& target, const EventTicket& ticket,
                             const SendOutcome& outcome) { return sent(target, ticket, outcome); };
}

Job Teller::start(SinkMaker make_sink) {
  pusher_deps_.make_sink = std::move(make_sink);
  running_ = true;
  registers_.streams().on_change([this](const StreamName& stream) { wake(stream); });
  Job job;
  job.name = "events";
  job.pass = [this](Scope&) { return tick(); };
  job.pause = every(kTellerTick);
  return job;
}

// The pushers go first, so that the last save has their outcomes.
Task<void> Teller::stop() {
  running_ = false;
  for (auto& [name, pusher] : pushers_) pusher->stop();
  co_await pusher_scope_.join();
  for (auto& [stream, worker] : workers_) worker->stop();
  co_await worker_scope_.join();
}

Task<Status> Teller::tick() {
  EventStreamHolder& holder = registers_.streams();
  backlog_.for_each_in(
      [&](PartitionId partition) { return holder.held(partition) || holder.first(partition); },
      [this](const StreamName& stream, const Backlog::Stream& state) {
        if ((state.subscribed || state.left_behind) && !workers_.contains(stream)) wake(stream);
      });
  for (auto& [stream, worker] : workers_) worker->tick();
  co_return Status();
}

StreamWorker* Teller::find(const StreamName& stream) {
  auto known = workers_.find(stream);
  return known == workers_.end() ? nullptr : known->second.get();
}

void Teller::wake(const StreamName& stream) {
  if (StreamWorker* worker = find(stream)) return worker->wake();
  if (!running_) return;
  workers_[stream] = std::make_unique<StreamWorker>(worker_deps_, stream);
  worker_scope_.spawn(run_worker(stream));
}

Task<void> Teller::run_worker(StreamName stream) {
  co_await workers_.at(stream)->run();
  workers_.erase(stream);
}

// ---- between outboxes and targets

void Teller::ready(const std::string& target, const StreamName& stream) {
  if (is_link(target) && links.ready) return links.ready(target.substr(1), stream);
  const TargetRef known = targets_.find(target);
  if (!known || !running_) return;
  ready_[target].streams.insert(stream);
  if (known->kind() == rows::TargetRow::QUEUE) return;
  std::unique_ptr<Pusher>& pusher = pushers_[target];
  if (pusher) return pusher->wake();
  pusher = std::make_unique<Pusher>(pusher_deps_, target);
  pusher_scope_.spawn(pusher->run());
}

std::vector<EventTicket> Teller::take(const rows::TargetRow& target, size_t most,
                                      const HandOut& hand_out) {
  std::vector<EventTicket> tickets;
  Ready& ready = ready_[target.name()];
  while (tickets.size() < most && !ready.streams.empty()) {
    auto next = ready.streams.upper_bound(ready.last);
    const StreamName stream = ready.last =
        next == ready.streams.end() ? *ready.streams.begin() : *next;
    StreamWorker* worker = find(stream);
    if (Outbox* outbox = worker ? worker->outbox_to_send(target) : nullptr) {
      std::vector<Outbox::Handed> handed = hand_out(*outbox, most - tickets.size(), worker->now());
      for (Outbox::Handed& one : handed) tickets.push_back({stream, std::move(one)});
      if (!handed.empty()) worker->outbox_changed();
    }
    if (tickets.size() < most) ready.streams.erase(stream);
  }
  return tickets;
}

bool Teller::sent(const std::string& target, const EventTicket& ticket,
                  const SendOutcome& outcome) {
  StreamWorker* worker = find(ticket.stream);
  Outbox* outbox = worker ? worker->kept_outbox(target) : nullptr;
  if (!outbox) return outcome.kind != SendOutcome::Kind::kAway;
  const bool works = outbox->sent(ticket.handed.id, outcome, worker->now());
  if (!outbox->empty()) ready_[target].streams.insert(ticket.stream);
  worker->outbox_changed();
  return works;
}

// ---- queues

std::vector<EventTicket> Teller::receive(const rows::TargetRow& queue, size_t most,
                                         Duration hidden) {
  return take(queue, most, [hidden](Outbox& outbox, size_t left, const OutboxTime& at) {
    return outbox.receive(left, hidden, at);
  });
}

bool Teller::finish(const std::string& queue, const StreamName& stream, uint64_t id,
                    std::optional<Duration> hidden) {
  StreamWorker* worker = find(stream);
  Outbox* outbox = worker ? worker->kept_outbox(queue) : nullptr;
  if (!outbox) return false;
  const bool found =
      hidden ? outbox->finish(id, runtime_.clock.after(*hidden)) : outbox->finish(id);
  if (found && !hidden) ++deleted_[queue];
  if (hidden) ready(queue, stream);
  worker->outbox_changed();
  return found;
}

bool Teller::inject(const std::string& target, rows::Event event) {
  for (auto& [stream, worker] : workers_) {
    Outbox* outbox = worker->outbox(target);
    if (!outbox || (!event.bucket().empty() && event.bucket() != worker->row().bucket())) continue;
    // No change row has a key that is so short.
    std::string key(stream.bucket.view());
    Writer(key).u64(runtime_.rng.next());
    if (!outbox->inject(std::move(key), event)) continue;
    ready(target, stream);
    worker->wake();
    return true;
  }
  return false;
}

// ---- for operators

std::vector<rows::TargetReport> Teller::reports() {
  std::map<std::string, rows::TargetReport> by_name;
  for (auto& [stream, worker] : workers_) {
    auto kept = backlog_.streams().find(stream);
    worker->report(by_name, kept == backlog_.streams().end() ? 0 : kept->second.positions);
  }
  for (const auto& [name, pusher] : pushers_)
    if (targets_.find(name)) pusher->report(by_name[name]);
  for (const auto& [name, count] : deleted_)
    if (targets_.find(name)) by_name[name].set_sent(count);
  std::vector<rows::TargetReport> all;
  for (auto& [name, report] : by_name) {
    report.set_name(name);
    all.push_back(std::move(report));
  }
  return all;
}

void Teller::retry(const std::string& target) {
  for (auto& [stream, worker] : workers_) {
    Outbox* outbox = worker->outbox(target);
    if (!outbox) continue;
    outbox->retry(worker->now());
    ready(target, stream);
    worker->wake();
  }
  if (auto pusher = pushers_.find(target); pusher != pushers_.end()) pusher->second->retry();
}

void Teller::forget(const std::string& target) {
  for (auto& [stream, worker] : workers_) {
    Outbox* outbox = worker->outbox(target);
    if (!outbox) continue;
    outbox->forget(worker->now());
    worker->forgive(target);
  }
}

std::multimap<std::string, StreamName> Teller::told() const {
  std::multimap<std::string, StreamName> all;
  for (const auto& [stream, worker] : workers_)
    if (!worker->row().subscribers().empty()) all.emplace(worker->row().bucket(), stream);
  return all;
}

void Teller::bucket_deleted(const StreamName& stream) {
  if (StreamWorker* worker = find(stream)) worker->bucket_deleted();
}

}  // namespace covey
