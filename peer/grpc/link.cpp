#include "peer/grpc/link.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/log.h"
#include "base/core/node_names.h"

namespace covey {
namespace {
constexpr Duration kLogEvery = std::chrono::seconds(10), kLogSameEvery = std::chrono::hours(1);
constexpr Duration kTimerLate = std::chrono::milliseconds(200);

wire::Entry make_entry(wire::Entry::Kind kind, uint64_t id, PeerService service, std::string head) {
  wire::Entry entry;
  entry.set_kind(kind);
  entry.set_id(id);
  entry.set_service(static_cast<uint32_t>(service));
  entry.set_head(std::move(head));
  return entry;
}
}  // namespace

PeerMessage message_of(wire::Entry& entry) {
  PeerMessage message;
  message.head = std::move(*entry.mutable_head());
  if (!entry.body().empty()) message.body = Blob::own(std::move(*entry.mutable_body()));
  return message;
}

Result<PeerMessage> result_of(wire::Entry& entry, Blob body) {
  if (entry.error() != 0)
    return fail(static_cast<ErrorCode>(entry.error()), std::move(*entry.mutable_message()),
                std::move(*entry.mutable_detail()));
  PeerMessage message = message_of(entry);
  if (!body.empty()) message.body = std::move(body);
  return message;
}

Link::Link(Dialer::Context context, const DataOptions& data, NodeId peer, uint64_t first_connection)
    : clock_(context.clock),
      routes_(context.routes),
      peer_(peer),
      first_connection_(first_connection),
      dialer_(std::move(context), peer,
              {.up = [this] { on_up(); },
               .frame = std::bind_front(&Link::on_frame, this),
               .down = std::bind_front(&Link::on_down, this),
               .failed = [this] { on_failure(); }}),
      bulk_(clock_, data, peer, std::bind_front(&Link::ask_for_data, this, data.has_aes)) {
  idle_.set();
  last_logged_ = clock_.now() - kLogEvery;
}

Link::~Link() { CHECK(callers_ == 0); }

void Link::addresses_changed() {
  if (up()) return ping();
  dialling_since_ = clock_.now();
  settled_.reset();
  dialer_.begin_anew();
}

PeerPath Link::path() const {
  PeerPath path = dialer_.path();
  const std::string tunnel = path.up ? "" : routes_.tunnel_failure(peer_);
  if (!tunnel.empty()) path.failure += (path.failure.empty() ? "" : "; ") + tunnel;
  return path;
}

void Link::on_up() {
  logged_failure_.clear();
  if (on_change) on_change();
  settled_.set();
}

void Link::on_frame(std::vector<wire::Entry> entries) {
  heard_ = true;
  for (wire::Entry& entry : entries) {
    if (entry.service() == kCallBackService && !dialer_.path().route->is_tunnel())
      routes_.call_back(peer_, dialer_.path().route->address.host, entry.head());
    auto it = pending_.find(entry.id());
    if (it == pending_.end()) continue;  // past its deadline
    Pending& pending = *it->second;
    pending_.erase(it);
    pending.result = result_of(entry, {});
    pending.done.set();
  }
}

bool of_another_secret(std::string_view why) {
  return why.find("certificate verify failed") != std::string_view::npos;
}

void Link::on_down(const std::string& why, uint64_t sent_through) {
  if (watch_timer_ != 0) clock_.cancel(std::exchange(watch_timer_, 0));
  if (on_change) on_change();
  on_failure();
  bulk_.end();
  fail_calls(why, sent_through);
}

void Link::on_failure() {
  const std::string why = path().failure;
  const Duration quiet = why == logged_failure_ ? kLogSameEvery : kLogEvery;
  if (on_change && clock_.now() - last_logged_ >= quiet) {
    log_warn("cannot connect to node {}: {}{}", node_name(peer_),
             of_another_secret(why)
                 ? "the node does not have this cluster's secret (compare the secret files; a node "
                   "that was offline during a secret rotation needs a copy of the new file): "
                 : "",
             why);
    last_logged_ = clock_.now();
    logged_failure_ = why;
  }
  settled_.set();
}

void Link::fail_calls(const std::string& why, uint64_t sent_through) {
  auto lost = std::exchange(pending_, {});
  for (auto& [id, pending] : lost) {
    ErrorCode code = id <= sent_through ? ErrorCode::kTimeout : ErrorCode::kUnavailable;
    pending->result =
        fail(code, fmt::format("lost the connection to node {}: {}", node_name(peer_), why));
  }
  for (auto& [id, pending] : lost) pending->done.set();
}

void Link::watch(bool pinged) {
  heard_ = false;
  const TimePoint due = clock_.after(pinged ? kPingAnsweredWithin : kPingAfter);
  watch_timer_ = clock_.schedule(due, [this, pinged, due] { look_at_silence(pinged, due); });
}

void Link::look_at_silence(bool pinged, TimePoint due) {
  watch_timer_ = 0;
  if (heard_) {
    if (in_flight() > 0) watch(false);
    return;
  }
  // If this loop stood still, the answer may wait behind this timer.
  if (pinged && clock_.now() - due < kTimerLate) return dialer_.drop("no response to a ping");
  ping();
}

void Link::ping() {
  if (watch_timer_ != 0) clock_.cancel(watch_timer_);
  wire::Entry ping;
  ping.set_service(kPingService);
  (void)stream()->append(ping);
  stream()->flush();
  watch(true);
}

Task<Status> Link::ready(TimePoint deadline) {
  const TimePoint until = std::min(deadline, dialling_since_ + kFirstConnectWait);
  if (clock_.now() < until) co_await settled_.wait_until(clock_, until);
  if (up()) co_return Status{};
  if (stopped_) co_return fail(ErrorCode::kUnavailable, "this node is shutting down");
  const std::string why = path().failure;
  co_return fail(ErrorCode::kUnavailable,
                 fmt::format("no connection to node {}: {}", node_name(peer_),
                             why.empty() ? "still connecting" : why));
}

Task<Result<PeerMessage>> Link::call(PeerService service, PeerMessage request, TimePoint deadline) {
  ++callers_;
  idle_.reset();
  Status usable;
  dialer_.want();
  if (!up()) usable = co_await ready(deadline);
  if (usable && watch_timer_ == 0) watch(false);
  std::optional<Result<PeerMessage>> result;
  if (!usable) {
    result = std::unexpected<Error>(usable.error());
  } else if (in_flight() >= kPeerCallsInFlightMax) {
    result = fail(ErrorCode::kOverloaded,
                  fmt::format("too many requests to node {} are in progress", node_name(peer_)));
  } else if (!request.express && (request.body_back || !request.body.empty())) {
    result = co_await bulk_call(service, std::move(request), deadline);
  } else {
    result = co_await stream_call(service, std::move(request), deadline);
  }
  if (--callers_ == 0) idle_.set();
  co_return std::move(*result);
}

Task<Result<PeerMessage>> Link::stream_call(PeerService service, PeerMessage request,
                                            TimePoint deadline) {
  uint64_t id = next_id_++;
  wire::Entry entry = make_entry(wire::Entry::REQUEST, id, service, std::move(request.head));
  if (!request.body.empty()) entry.set_body(request.body.data(), request.body.size());
  CO_TRY_STATUS(stream()->append(entry));
  stream()->flush();
  Pending pending;
  pending_.emplace(id, &pending);
  bool answered = co_await pending.done.wait_until(clock_, deadline);
  if (!answered) {
    pending_.erase(id);
    co_return fail(ErrorCode::kTimeout,
                   fmt::format("node {} did not respond in time", node_name(peer_)));
  }
  co_return std::move(*pending.result);
}

Task<Result<PeerMessage>> Link::bulk_call(PeerService service, PeerMessage request,
                                          TimePoint deadline) {
  if (deadline <= clock_.now())
    co_return fail(ErrorCode::kUnavailable, "the deadline expired before the request was sent");
  BulkMessage message;
  message.entry = make_entry(wire::Entry::REQUEST, 0, service, std::move(request.head));
  message.body = std::move(request.body);
  CO_TRY(BulkMessage reply, co_await bulk_.call(dialer_.connection().opened, std::move(message),
                                                request.sealed, deadline));
  co_return result_of(reply.entry, std::move(reply.body));
}

Task<Result<std::string>> Link::ask_for_data(bool has_aes, TimePoint deadline) {
  PeerMessage request;
  request.head.assign(1, has_aes ? 1 : 0);
  CO_TRY(PeerMessage grant, co_await stream_call(static_cast<PeerService>(kDataService),
                                                 std::move(request), deadline));
  co_return std::move(grant.head);
}

void Link::tell(PeerService service, std::string head) {
  if (!up()) return;
  dialer_.want();
  wire::Entry entry = make_entry(wire::Entry::TELL, 0, service, std::move(head));
  if (!stream()->append(entry) || tell_timer_ != 0) return;
  tell_timer_ = clock_.schedule(clock_.after(kTellDelay), [this] {
    tell_timer_ = 0;
    if (up()) stream()->flush();
  });
}

void Link::stop() {
  if (std::exchange(stopped_, true)) return;
  for (TimerId* timer : {&tell_timer_, &watch_timer_})
    if (*timer != 0) clock_.cancel(std::exchange(*timer, 0));
  dialer_.stop();
  if (on_change) on_change();
  bulk_.end();
  fail_calls("this node is shutting down", ~0ull);
  settled_.set();
}

Task<void> Link::drained() {
  co_await dialer_.drained();
  co_await bulk_.drained();
  co_await idle_.wait();
}

}  // namespace covey
