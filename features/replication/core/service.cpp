#include "features/replication/core/service.h"

#include <algorithm>

#include "features/events/core/tables.h"
#include "features/replication/core/receiver.h"
#include "features/replication/core/sender.h"
#include "features/replication/core/tidier.h"
#include "features/replication/core/visits.h"
#include "proto/protocol.h"
#include "store/objects/tables/keys.h"
#include "store/quorum/gather.h"

namespace covey {
namespace {

constexpr Duration kLinkCallWithin = std::chrono::seconds(2);
constexpr Duration kStatusWithin = std::chrono::milliseconds(500);
constexpr Duration kShareEvery = std::chrono::seconds(1);

int64_t earliest_ms(int64_t a, int64_t b) { return a == 0 || (b != 0 && b < a) ? b : a; }

void add_report(rows::LinkReport& sum, const rows::LinkReport& more) {
  sum.set_link(more.link()), sum.set_bucket(more.bucket());
  sum.set_waiting(sum.waiting() + more.waiting());
  sum.set_waiting_bytes(sum.waiting_bytes() + more.waiting_bytes());
  sum.set_oldest_ms(earliest_ms(sum.oldest_ms(), more.oldest_ms()));
  sum.set_walking(sum.walking() + more.walking()), sum.set_walked(sum.walked() + more.walked());
  sum.set_failed(sum.failed() + more.failed());
  sum.mutable_some_failed()->MergeFrom(more.some_failed());
  sum.set_sent(sum.sent() + more.sent()), sum.set_sent_bytes(sum.sent_bytes() + more.sent_bytes());
  sum.set_failures(sum.failures() + more.failures());
  if (sum.left_out().empty()) *sum.mutable_left_out() = more.left_out();
  if (more.error().empty()) return;
  if (sum.error().empty()) sum.set_error(more.error()), sum.set_error_node(more.error_node());
  sum.set_failing_since_ms(earliest_ms(sum.failing_since_ms(), more.failing_since_ms()));
}

// The links that the object goes over.
std::vector<std::string> links_of(const BucketState& bucket, const ObjectInfo& object) {
  rows::HeadRow row;
  row.set_modified_ms(object.modified.ms);
  for (const auto& [name, value] : object.tags) (*row.mutable_tags())[name] = value;
  row.mutable_matched_rules()->Add(object.matched_rules.begin(), object.matched_rules.end());
  const rows::LinkRules rules = link_rules(bucket);
  std::set<std::string> named;
  for (const rows::LinkRules::Rule& rule : rules.rules()) named.insert(rule.link());
  std::vector<std::string> links;
  for (const std::string& link : named) {
    const Destination to(rules, link);
    const rows::LinkRules::Rule* rule = to.of_version(object.key, row);
    if (rule && is_in_time(*rule, row)) links.push_back(link);
  }
  return links;
}

}  // namespace

struct LinkService::Parts {
  Parts(const Deps& deps, Store& store, const CarrierMaker& make_carrier)
      : senders{{deps.runtime, deps.registers, deps.streams.teller(), deps.settings},
                deps.links,
                store,
                make_carrier},
        progress(deps.kv, deps.registers, deps.streams.teller()),
        tidier(
            {deps.runtime, deps.kv, deps.registers, deps.topology, store, progress, deps.settings}),
        visits(deps.runtime, deps.topology, deps.links, store, make_carrier),
        receiver(store, [this](BucketRef bucket, std::vector<std::string> path) {
          return visits.reach(std::move(bucket), std::move(path));
        }) {}

  Sender::Deps senders;
  LinkProgress progress;
  Tidier tidier;
  Visits visits;
  Receiver receiver;
};

LinkService::LinkService(Deps deps) : deps_(deps) {}
LinkService::~LinkService() = default;

std::vector<Job> LinkService::start(Store& store, CarrierMaker make_carrier) {
  parts_ = std::make_unique<Parts>(deps_, store, make_carrier);
  running_ = true;
  Teller& teller = deps_.streams.teller();
  teller.links.any = [this] { return !deps_.links.list().empty(); };
  teller.links.ready = [this](const std::string& link, const StreamName& stream) {
    if (running_) sender(link).ready(stream);
  };
  Job shares;
  shares.name = "link-bandwidth";
  shares.pass = [this](Scope&) { return share_bandwidth(); };
  shares.pause = every(kShareEvery);
  shares.due = [this] {
    return std::any_of(senders_.begin(), senders_.end(), [this](const auto& one) {
      const LinkRef link = deps_.links.find(one.first);
      return link && link->bytes_per_second() != 0;
    });
  };
  return {std::move(shares), parts_->tidier.job()};
}

void LinkService::request_stop() {
  if (parts_) parts_->visits.stop();
}

Task<void> LinkService::stop() {
  request_stop();
  running_ = false;
  for (auto& [name, one] : senders_) one->stop();
  co_await scope_.join();
}

// REQUIRES: running_.
Sender& LinkService::sender(const std::string& link) {
  std::unique_ptr<Sender>& known = senders_[link];
  if (known) return *known;
  known = std::make_unique<Sender>(parts_->senders, link);
  known->share_with(deps_.streams.calls().members().size());
  scope_.spawn(known->run());
  return *known;
}

// A node that begins to send assumes that all others do.
Task<Status> LinkService::share_bandwidth() {
  for (auto& [name, one] : senders_) {
    const LinkRef link = deps_.links.find(name);
    size_t nodes = deps_.streams.calls().members().size();
    if (link && link->bytes_per_second() != 0 && one->busy()) {
      const std::vector<Answer> all =
          co_await ask_all(rows::LinkNodeCall::BUSY, name, deps_.runtime.clock.after(kShareEvery));
      nodes = static_cast<size_t>(std::count_if(all.begin(), all.end(), [](const Answer& other) {
        return !other.answer || other.answer->busy();
      }));
    }
    one->share_with(nodes);
  }
  co_return Status();
}

// ---- other stores

Task<Result<Greeting>> LinkService::greet(LinkRef link, std::string bucket_there,
                                          TimePoint deadline) {
  return parts_->visits.greet(std::move(link), std::move(bucket_there), {}, deadline);
}

Task<Result<std::string>> LinkService::prepare(BucketRef bucket, rows::LinkRules rules,
                                               std::string walk, TimePoint deadline) {
  return parts_->visits.prepare(std::move(bucket), std::move(rules), std::move(walk), deadline);
}

Task<Result<CheckPage>> LinkService::check(BucketRef bucket, std::string link, std::string from,
                                           TimePoint deadline) {
  return parts_->visits.check(std::move(bucket), std::move(link), std::move(from), deadline);
}

Task<Result<std::string>> LinkService::serve(OpenBucket bucket, BodySource& body, LinkRights may,
                                             TimePoint deadline) {
  if (deps_.topology.layout()->level < kLinkLevel)
    co_return fail(
        ErrorCode::kNotImplemented,
        "Some nodes are running a release that does not support replication links. Upgrade them.");
  co_return co_await parts_->receiver.serve(std::move(bucket), body, std::move(may), deadline);
}

// ---- one version

bool LinkService::unsent(const BucketState& bucket, std::string_view key, uint64_t order) {
  const RegisterKey head = head_key(bucket.space, key);
  const rows::LinkRules rules = link_rules(bucket);
  return std::any_of(rules.rules().begin(), rules.rules().end(), [&](const auto& rule) {
    return !rule.disabled() && key.starts_with(rule.prefix()) &&
           parts_->progress.of(rule.link(), head, order) != rows::LinkNodeAnswer::COMPLETED;
  });
}

Task<ReplicationStatus> LinkService::status_of(BucketRef bucket, ObjectInfo object) {
  if (object.replica) co_return ReplicationStatus::kReplica;
  rows::LinkNodeCall call;
  for (std::string& link : links_of(*bucket, object)) call.add_links(std::move(link));
  if (call.links().empty()) co_return ReplicationStatus::kNone;
  if (object.encryption.kind == Encryption::Kind::kClient) co_return ReplicationStatus::kFailed;
  const RegisterKey head = head_key(bucket->space, object.key);
  call.set_verb(rows::LinkNodeCall::STATUS), call.set_partition(head.partition);
  call.set_head(head.key), call.set_order(object.order);
  const std::optional<NodeId> holder = deps_.registers.streams().first_node(head.partition);
  if (!holder) co_return ReplicationStatus::kPending;
  const Result<rows::LinkNodeAnswer> answer =
      co_await ask(*holder, call.SerializeAsString(), deps_.runtime.clock.after(kStatusWithin));
  const auto status = answer ? answer->status() : rows::LinkNodeAnswer::PENDING;
  if (status == rows::LinkNodeAnswer::COMPLETED) co_return ReplicationStatus::kCompleted;
  co_return status == rows::LinkNodeAnswer::FAILED ? ReplicationStatus::kFailed
                                                   : ReplicationStatus::kPending;
}

// ---- for operators

// An event stream that this node ought to hold, and does not hold yet, counts as one that waits.
std::vector<rows::LinkReport> LinkService::own_reports() {
  if (!running_) return {};
  const Teller& teller = deps_.streams.teller();
  const auto& kept = deps_.streams.backlog().streams();
  const EventStreamHolder& holder = deps_.registers.streams();
  std::set<StreamName> streams;
  for (const auto& [stream, worker] : teller.workers())
    if (!holder.unlinked(stream)) streams.insert(stream);
  deps_.streams.backlog().for_each_in(
      [&](PartitionId partition) { return holder.first(partition); },
      [&](const StreamName& stream, const Backlog::Stream& state) {
        if (state.subscribed && !holder.unlinked(stream)) streams.insert(stream);
      });
  std::map<std::pair<std::string, std::string>, rows::LinkReport> by_name;
  for (const StreamName& stream : streams) {
    const Result<Registers::LocalState> local = deps_.registers.local(stream.key());
    const rows::EventStreamRow row =
        parse_stream(local ? local->row.value_or("") : "").value_or(rows::EventStreamRow());
    const auto backlog = kept.find(stream);
    for (const rows::Subscriber& one : row.subscribers()) {
      if (!is_link(one.name())) continue;
      const std::string name = one.name().substr(1);
      rows::LinkReport& report = by_name[{name, row.bucket()}];
      report.set_link(name), report.set_bucket(row.bucket());
      sender(name).report(report, stream, backlog == kept.end() ? 0 : backlog->second.positions);
      const LinkRef link = deps_.links.find(name);
      if (link && may_link(*link, row.owner())) continue;
      report.set_error(link ? "the bucket owner is not allowed to use this link"
                            : "the bucket has rules for a link that was removed");
      report.set_failing_since_ms(report.oldest_ms());
    }
  }
  std::vector<rows::LinkReport> all;
  for (auto& [name, report] : by_name) {
    sender(name.first).report(report);
    if (!report.error().empty()) report.set_error_node(std::string(deps_.peers.self().view()));
    all.push_back(std::move(report));
  }
  return all;
}

Task<Links::Reports> LinkService::reports(TimePoint deadline) {
  std::string any;
  const std::vector<Answer> answers = co_await ask_all(rows::LinkNodeCall::REPORT, any, deadline);
  Reports all;
  std::map<std::pair<std::string, std::string>, rows::LinkReport> by_name;
  for (const Answer& one : answers) {
    if (!one.answer) all.silent.push_back(one.node);
    if (!one.answer) continue;
    for (const rows::LinkReport& report : one.answer->reports())
      add_report(by_name[{report.link(), report.bucket()}], report);
  }
  for (auto& [name, report] : by_name) all.all.push_back(std::move(report));
  co_return all;
}

Task<Status> LinkService::retry(std::string link, TimePoint deadline) {
  return tell_all(rows::LinkNodeCall::RETRY, std::move(link), deadline);
}

Task<Status> LinkService::forget(std::string link, TimePoint deadline) {
  return tell_all(rows::LinkNodeCall::FORGET, std::move(link), deadline);
}

// ---- other nodes

Task<Result<rows::LinkNodeAnswer>> LinkService::ask(NodeId node, std::string call,
                                                    TimePoint deadline) {
  PeerMessage request;
  request.head = std::move(call);
  deadline = std::min(deadline, deps_.runtime.clock.after(kLinkCallWithin));
  CO_TRY(PeerMessage reply,
         co_await deps_.peers.call(node, PeerService::kLink, std::move(request), deadline));
  rows::LinkNodeAnswer answer;
  if (!answer.ParseFromString(reply.head))
    co_return fail(ErrorCode::kUnavailable, "cannot decode a node's link status response");
  co_return answer;
}

// Below kLinkLevel some nodes have no such service.
Task<std::vector<LinkService::Answer>> LinkService::ask_all(rows::LinkNodeCall::Verb verb,
                                                            std::string link, TimePoint deadline) {
  std::vector<Answer> all;
  if (deps_.topology.layout()->level < kLinkLevel) co_return all;
  rows::LinkNodeCall call;
  call.set_verb(verb), call.set_link(link);
  const auto ask_one = [&](const NodeId& node) {
    return ask(node, call.SerializeAsString(), deadline);
  };
  auto answers =
      co_await ask_each<Result<rows::LinkNodeAnswer>>(deps_.streams.calls().members(), ask_one);
  for (auto& [node, answer] : answers.answers()) all.push_back({node, std::move(answer)});
  co_return all;
}

Task<Status> LinkService::tell_all(rows::LinkNodeCall::Verb verb, std::string link,
                                   TimePoint deadline) {
  const std::vector<Answer> answers = co_await ask_all(verb, std::move(link), deadline);
  for (const Answer& one : answers)
    if (!one.answer) co_return fail(ErrorCode::kUnavailable, "a node is not responding; try again");
  co_return Status();
}

Task<Result<PeerMessage>> LinkService::serve(NodeId, PeerMessage request) {
  rows::LinkNodeCall call;
  if (!call.ParseFromString(request.head) || !rows::LinkNodeCall::Verb_IsValid(call.verb()))
    co_return fail(ErrorCode::kInvalid, "unknown replication request; upgrade this node");
  if (!running_) co_return fail(ErrorCode::kUnavailable, "this node is starting or shutting down");
  rows::LinkNodeAnswer answer;
  const auto named = senders_.find(call.link());
  Sender* one = named == senders_.end() ? nullptr : named->second.get();
  if (call.verb() == rows::LinkNodeCall::REPORT)
    for (rows::LinkReport& report : own_reports()) *answer.add_reports() = std::move(report);
  if (one && call.verb() == rows::LinkNodeCall::RETRY) one->retry();
  if (one && call.verb() == rows::LinkNodeCall::FORGET) one->forget();
  answer.set_busy(one && one->busy());
  answer.set_status(rows::LinkNodeAnswer::COMPLETED);
  const RegisterKey head{TableId::kHeads, call.partition(), call.head()};
  for (const std::string& link : call.links()) {
    const auto status = parts_->progress.of(link, head, call.order());
    if (status != rows::LinkNodeAnswer::COMPLETED &&
        answer.status() != rows::LinkNodeAnswer::FAILED)
      answer.set_status(status);
  }
  PeerMessage reply;
  reply.head = answer.SerializeAsString();
  co_return reply;
}

}  // namespace covey
