#include "features/events/s3/listen.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/scope.h"
#include "features/events/s3/common.h"
#include "features/events/s3/event_names.h"
#include "features/events/s3/listener_line.h"
#include "features/events/s3/rules_document.h"
#include "s3gw/ops/request_record.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// The longest time between two keep-alives, and so between two checks of the listener's rights.
constexpr std::chrono::seconds kKeepAliveEvery{10};
// A listener to all buckets hears of a new bucket within this.
constexpr std::chrono::seconds kNewBucketsEvery{10};

struct ListenQuery {
  rows::EventRules::Rule wanted;
  Duration keep_alive = kKeepAliveEvery;
  std::optional<WatchPosition> from;
};

std::unexpected<Error> bad_position(Call& call, std::string_view why) {
  return call.bad_argument(
      fmt::format("The position {}. Listen without a position, and list the bucket to catch up.",
                  why),
      "position", call.param_or_empty("position"));
}

Status read_listen_filter(Call& call, const std::string& name, std::string& value) {
  const auto named = [&name](const auto& param) { return param.first == name; };
  value = call.param_or_empty(name);
  if (std::count_if(call.query.begin(), call.query.end(), named) > 1)
    return call.bad_argument("Cannot specify more than one " + name + ".", name, value);
  if (value.size() > kFilterBytesMax)
    return call.bad_argument(
        fmt::format("The {} must be at most {} bytes long.", name, kFilterBytesMax), name, value);
  return {};
}

Result<ListenQuery> read_listen_query(Call& call) {
  ListenQuery query;
  for (const auto& [name, value] : call.query) {
    if (name != "events") continue;
    const auto changes = changes_named(value, rows::TargetRow::MINIO);
    if (!changes)
      return call.bad_argument(
          "The event is not supported for notifications. Specify an event such as "
          "s3:ObjectCreated:*.",
          name, value);
    query.wanted.set_names(query.wanted.names() | *changes);
  }
  TRY_STATUS(read_listen_filter(call, "prefix", *query.wanted.mutable_prefix()));
  TRY_STATUS(read_listen_filter(call, "suffix", *query.wanted.mutable_suffix()));
  if (const std::string ping = call.param_or_empty("ping"); !ping.empty()) {
    const uint64_t seconds = parse_number(ping).value_or(0);
    if (seconds == 0)
      return call.bad_argument("The ping parameter must be a positive number of seconds.", "ping",
                               ping);
    query.keep_alive = std::chrono::seconds(std::min<uint64_t>(seconds, kKeepAliveEvery.count()));
  }
  if (const std::string position = call.param_or_empty("position"); !position.empty()) {
    if (call.bucket_name.empty())
      return call.bad_argument(
          "A position applies to a single bucket. Specify the bucket in the path.", "position",
          position);
    query.from = WatchPosition::parse(position);
    if (!query.from) return bad_position(call, "is not valid");
  }
  return query;
}

// The event stream keeps what happens meanwhile, so the listener only has to wait.
bool is_passing(const Error& error) {
  return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
         error.code == ErrorCode::kOverloaded || error.code == ErrorCode::kConflict ||
         error.code == ErrorCode::kUnknownOutcome;
}

class Listener final : public HttpStream {
 public:
  Listener(const Call& call, Events& events, ListenQuery query, size_t& listeners)
      : call_(call), events_(events), query_(std::move(query)), listeners_(listeners) {
    ++listeners_;
  }
  ~Listener() override { --listeners_; }

  // Every change after its completion is told.
  Task<Status> begin();
  Task<Result<Blob>> next() override;

 private:
  bool of_all() const { return call_.bucket_name.empty(); }
  Clock& clock() { return call_.runtime().clock; }
  Status may_hear(const BucketState& bucket) const;
  Status check_sender();
  Task<Status> check_rights();
  Task<void> watch_one(BucketRef bucket, Status& failure);
  Task<Status> watch_all();
  Task<Status> read_events(TimePoint until);
  Task<Status> step();
  void keep_alive();
  void end_with(const Error& error);

  Call call_;  // a copy: the gateway's ends when the answer begins
  Events& events_;
  const ListenQuery query_;
  size_t& listeners_;
  std::vector<Watched> watched_;
  std::string lines_;  // not sent yet
  TimePoint next_keep_alive_, next_new_buckets_;
  bool ended_ = false;
};

Status Listener::may_hear(const BucketState& bucket) const {
  const Question listening{s3_action("s3:ListenBucketNotification"), {}, {}};
  TRY_STATUS(check_terms(call_, bucket));
  return outcome(decide(*call_.asker, listening, bucket, nullptr));
}

// The key may have been deleted since the request was signed, or the session may have ended.
Status Listener::check_sender() {
  const std::string* in_query = call_.param("X-Amz-Security-Token");
  const std::string token = in_query ? *in_query : call_.header_or_empty("x-amz-security-token");
  Identity& who = call_.who.identity;
  TRY(Signer signer, find_signer(who.access_key, token, call_.gateway.users(), auth_settings(call_),
                                 call_.wall_now()));
  if (signer.identity.user_id != who.user_id ||
      signer.identity.secret_version != who.secret_version)
    return s3_error(S3Code::kInvalidAccessKeyId);
  call_.asker = asker_of(call_);
  return of_all() ? outcome(decide_alone(*call_.asker, *call_.route.action, {})) : Status();
}

// A listener to all buckets goes on with those that are left.
Task<Status> Listener::check_rights() {
  CO_TRY_STATUS(check_sender());
  for (size_t at = watched_.size(); at-- > 0;) {
    const BucketRef before = watched_[at].bucket;
    auto now =
        co_await call_.store().buckets().find(before->name, call_.soon(), Freshness::kCached);
    if (!now && !now.is(ErrorCode::kNoSuchBucket)) co_return std::unexpected<Error>(now.error());
    const Status allowed =
        now && (*now)->id == before->id ? may_hear(**now) : s3_error(S3Code::kNoSuchBucket);
    if (allowed) continue;
    if (!of_all()) co_return allowed;
    watched_.erase(watched_.begin() + static_cast<ptrdiff_t>(at));
  }
  co_return Status();
}

// A bucket that was deleted a moment ago is no failure.
Task<void> Listener::watch_one(BucketRef bucket, Status& failure) {
  std::optional<WatchPosition> from_now;
  auto one = co_await events_.watch(std::move(bucket), std::move(from_now), call_.soon());
  if (one)
    watched_.push_back(std::move(*one));
  else if (!one.is(ErrorCode::kNoSuchBucket))
    failure = std::unexpected<Error>(std::move(one).error());
}

// Adds the buckets that the sender may listen to, and does not yet.
Task<Status> Listener::watch_all() {
  CO_TRY(std::vector<BucketRef> all, co_await call_.store().buckets().all(call_.soon()));
  std::erase_if(all, [this](const BucketRef& bucket) {
    const auto same = [&bucket](const Watched& one) { return one.bucket->id == bucket->id; };
    return bucket->consistency != Consistency::kStrong || !may_hear(*bucket) ||
           std::any_of(watched_.begin(), watched_.end(), same);
  });
  if (watched_.size() + all.size() > kListenedBucketsMax)
    co_return s3_error(S3Code::kInvalidRequest,
                       fmt::format("A request can listen to at most {} buckets, but you have "
                                   "access to more. Specify a bucket in the path.",
                                   kListenedBucketsMax));
  Status result;
  Scope scope;
  for (BucketRef& bucket : all) scope.spawn(watch_one(std::move(bucket), result));
  co_await scope.join();
  next_new_buckets_ = clock().after(kNewBucketsEvery);
  co_return result;
}

Task<Status> Listener::read_events(TimePoint until) {
  if (watched_.empty()) {
    co_await clock().sleep(until - clock().now());
    co_return Status();
  }
  auto heard = co_await events_.next(watched_, until);
  if (heard.is(ErrorCode::kStale))
    co_return bad_position(call_,
                           fmt::format("has expired because changes are kept for only {} minutes",
                                       kWatchKept.count()));
  CO_TRY(std::vector<WatchedEvent> all, std::move(heard));
  for (WatchedEvent& one : all) {
    if (!wants(query_.wanted, one.event.key(), one.event.change().name())) continue;
    append_listener_line(lines_, &one.event, of_all() ? std::string_view() : one.position,
                         call_.gateway.settings().region);
  }
  co_return Status();
}

// A line without records. An empty line would not do: minio-go parses every line as JSON.
void Listener::keep_alive() {
  const std::string position = of_all() ? std::string() : watched_.front().position.text();
  append_listener_line(lines_, nullptr, position, {});
  next_keep_alive_ = clock().after(query_.keep_alive);
}

// The status has been sent long ago, so the last line says why the answer ends.
void Listener::end_with(const Error& error) {
  ended_ = true;
  const S3Code code = answer_of(error, false);
  lines_.append(R"({"Records":[],"Error":{"Code":)");
  append_json_string(lines_, describe(code).name);
  lines_.append(R"(,"Message":)");
  append_json_string(lines_, client_message(error, code));
  lines_.append("}}\n");
}

Task<Status> Listener::begin() {
  if (of_all()) {
    CO_TRY_STATUS(co_await watch_all());
  } else {
    auto begun = co_await events_.watch(call_.bucket.state(), query_.from, call_.soon());
    if (query_.from && begun.is(ErrorCode::kInvalid))
      co_return bad_position(call_, "is truncated or belongs to another bucket");
    CO_TRY(Watched one, std::move(begun));
    watched_.push_back(std::move(one));
  }
  keep_alive();  // clients wait for the first bytes before they report that they listen
  if (!query_.from) co_return Status();
  // Only a read shows that the position is too old, and now that can still be a status.
  co_return co_await read_events(clock().now());
}

// Does what is due, or waits for a moment. No event is read while the rights cannot be checked.
Task<Status> Listener::step() {
  const TimePoint now = clock().now();
  if (now < next_keep_alive_)
    co_return co_await read_events(std::min(next_keep_alive_, now + kWaitSlice));
  CO_TRY_STATUS(co_await check_rights());
  keep_alive();
  if (of_all() && now >= next_new_buckets_) co_return co_await watch_all();
  co_return Status();
}

Task<Result<Blob>> Listener::next() {
  while (lines_.empty() && !ended_ && !call_.http.body->ending()) {
    const Status done = co_await step();
    if (done) continue;
    if (done.is(ErrorCode::kCancelled)) break;  // this node stops
    if (of_all() && done.is(ErrorCode::kNoSuchBucket)) {
      next_keep_alive_ = clock().now();  // check_rights() drops the bucket
    } else if (!is_passing(done.error())) {
      end_with(done.error());
      break;
    }
    co_await clock().sleep(kWaitSlice);
  }
  co_return Blob::own(std::exchange(lines_, {}));
}

}  // namespace

ReplyTask begin_listening(Call& call, Events& events, size_t& listeners) {
  CO_TRY_STATUS(call.bucket_name.empty() ? check_events_level(call) : check_has_streams(call));
  CO_TRY(ListenQuery query, read_listen_query(call));
  if (listeners >= kListenersMax)
    co_return s3_error(S3Code::kSlowDown,
                       fmt::format("This node has reached its limit of {} listeners. Try another "
                                   "node, or send the events to a target instead.",
                                   kListenersMax));
  auto listener = std::make_unique<Listener>(call, events, std::move(query), listeners);
  CO_TRY_STATUS(co_await listener->begin());
  HttpResponse reply;
  reply.set("Content-Type", "application/x-ndjson");
  reply.set("Cache-Control", "no-store");
  reply.set("X-Accel-Buffering", "no");  // else nginx holds the lines back
  reply.stream = std::move(listener);
  co_return reply;
}

}  // namespace covey
