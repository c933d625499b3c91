#include "features/events/admin/events_api.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/events/s3/format.h"

namespace covey {
namespace {

constexpr Duration kWatchWaits = std::chrono::seconds(2);

api::TargetState state_of(const rows::TargetReport& report, const Topology& topology) {
  const auto node = NodeId::from_bytes(report.error_node());
  return {.waiting = report.waiting(),
          .oldest_ms = report.oldest_ms(),
          .in_flight = report.in_flight(),
          .refused = report.refused(),
          .given_up = report.given_up(),
          .dropped = report.dropped(),
          .dropped_ms = report.dropped_ms(),
          .error = report.error(),
          .failing_since_ms = report.failing_since_ms(),
          .error_node = node && !report.error().empty() ? member_name(topology, *node) : "",
          .sent = report.sent(),
          .failures = report.failures()};
}

api::TargetDetails details_of(const rows::TargetRow& target, const rows::TargetReport& report,
                              const Result<std::vector<BucketRef>>& buckets) {
  api::TargetDetails details;
  for (const rows::AsideEvent& event : report.aside())
    details.aside.push_back({event.bucket(), event.key(),
                             std::string(event_name(event.name(), target.format())),
                             event.time_ms(), event.tries(), event.error(), event.given_up()});
  if (!buckets) return details;
  std::vector<std::string> feeding;
  for (const BucketRef& bucket : *buckets)
    if (feeds(*bucket, target.name())) feeding.push_back(bucket->name);
  details.buckets = std::move(feeding);
  return details;
}

api::WatchEvent shown_event(const WatchedEvent& watched) {
  const rows::ChangeRow& change = watched.event.change();
  return {.position = watched.position,
          .time_ms = change.time_ms(),
          .event = std::string(event_name(change.name(), rows::TargetRow::AWS)),
          .bucket = watched.event.bucket(),
          .key = watched.event.key(),
          .version = version_id_of(change),
          .size = change.etag().empty() ? std::nullopt : std::optional(change.size()),
          .user = change.origin().user()};
}

Error watch_error(const std::string& bucket, Error error) {
  if (error.code == ErrorCode::kStale)
    return {
        ErrorCode::kConflict,
        fmt::format("the events after this position are no longer available; a watch can be "
                    "resumed only within {} minutes. List the bucket, then watch without --from",
                    kWatchKept.count()),
        {}};
  if (error.code == ErrorCode::kCancelled)
    return {ErrorCode::kUnavailable, "the node is shutting down", {}};
  if (error.code == ErrorCode::kNoSuchBucket)
    error.message = "no such bucket: " + bucket + "; see `covey bucket list`";
  return error;
}

}  // namespace

EventsApi::EventsApi(AdminRegistry& admin, const AdminCore& core, Events& events)
    : core_(core), events_(events) {
  admin.on(api::kListTargets, &EventsApi::list, this);
  admin.on(api::kRetryEvents, &EventsApi::change_aside, this, &Events::retry);
  admin.on(api::kForgetEvents, &EventsApi::change_aside, this, &Events::forget);
  admin.on(api::kWatchBucket, &EventsApi::watch, this);
}

Task<Result<api::ByName>> EventsApi::change_aside(AsideChange change, api::ByName request) {
  CO_TRY(const TargetRef target,
         co_await find_target(events_.targets(), request.name, core_.soon()));
  CO_TRY_STATUS(co_await std::invoke(change, events_, request.name, core_.soon()));
  co_return request;
}

// A node that is cut off still says what it knows, and names the nodes that it could not ask.
Task<Result<std::vector<api::TargetState>>> EventsApi::list(api::TargetQuery request) {
  EventTargets& targets = events_.targets();
  const std::string& only = request.name;
  const auto found = co_await find_target(targets, only, core_.soon());
  if (!only.empty() && !targets.find(only) && !found)
    co_return fail(found.code(), found.error().message);
  std::vector<api::TargetState> shown;
  if (targets.list().empty()) co_return shown;
  Result<std::vector<BucketRef>> buckets = fail(ErrorCode::kUnavailable);
  if (request.details) buckets = co_await core_.buckets.all(core_.soon());
  const Events::Reports reports = co_await events_.reports(core_.soon());
  for (const TargetRef& target : targets.list()) {
    const std::string& name = target->name();
    if (!only.empty() && name != only) continue;
    const auto at = std::find_if(reports.targets.begin(), reports.targets.end(),
                                 [&name](const auto& one) { return one.name() == name; });
    const rows::TargetReport report = at == reports.targets.end() ? rows::TargetReport() : *at;
    api::TargetState& state = shown.emplace_back(state_of(report, core_.topology));
    state.target = shown_target(*target, core_.names);
    state.now_ms = core_.clock.wall_now().ms;
    for (const NodeId& node : reports.silent)
      state.silent.push_back(member_name(core_.topology, node));
    if (request.details) state.details = details_of(*target, report, buckets);
  }
  co_return shown;
}

Task<Result<api::WatchPage>> EventsApi::watch(api::WatchRequest request) {
  auto page = co_await next_page(request);
  if (!page) page.error() = watch_error(request.bucket, page.error());
  co_return page;
}

Task<Result<api::WatchPage>> EventsApi::next_page(api::WatchRequest request) {
  CO_TRY_STATUS(check_events_level(core_.topology));
  std::optional<WatchPosition> from;
  if (!request.from.empty()) {
    from = WatchPosition::parse(request.from);
    if (!from)
      co_return fail(ErrorCode::kInvalid,
                     "invalid value for --from: expected a position printed by `covey watch`");
  }
  const Freshness freshness = request.wait ? Freshness::kCached : Freshness::kNow;
  CO_TRY(BucketRef bucket, co_await core_.buckets.find(request.bucket, core_.soon(), freshness));
  if (bucket->consistency != Consistency::kStrong)
    co_return fail(ErrorCode::kInvalid,
                   "bucket " + bucket->name +
                       " does not generate events because its consistency is `available`; use "
                       "`covey trace --bucket` to see its requests");
  CO_TRY(Watched one, co_await events_.watch(std::move(bucket), std::move(from), core_.soon()));
  std::vector<Watched> watched;
  watched.push_back(std::move(one));
  std::vector<WatchedEvent> events;
  if (request.wait) {
    CO_TRY(events, co_await events_.next(watched, core_.clock.after(kWatchWaits)));
  }
  rows::EventRules::Rule rule;
  rule.set_prefix(request.prefix), rule.set_suffix(request.suffix);
  rule.set_names(static_cast<uint32_t>(request.names.value_or(UINT32_MAX)));
  api::WatchPage page{.position = watched.front().position.text()};
  for (const WatchedEvent& seen : events) {
    if (!wants(rule, seen.event.key(), seen.event.change().name())) continue;
    page.events.push_back(shown_event(seen));
    // As text: to parse it here would hold up the loop.
    if (request.records)
      page.events.back().message =
          event_message({&seen.event, 1}, rows::TargetRow::AWS, core_.config.region);
  }
  co_return page;
}

}  // namespace covey
