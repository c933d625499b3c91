#include "features/events/admin/events_api.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/member_name.h"
#include "admin/reply.h"
#include "features/events/s3/format.h"

namespace covey {
namespace {

constexpr Duration kWatchWaits = std::chrono::seconds(2);

Json aside_json(const rows::AsideEvent& event, rows::TargetRow::Format format) {
  Json json;
  json["bucket"] = event.bucket(), json["key"] = event.key();
  json["event"] = event_name(event.name(), format);
  json["time_ms"] = event.time_ms();
  json["tries"] = event.tries();
  json["error"] = event.error();
  json["given_up"] = event.given_up();
  return json;
}

void tell_report(Json& json, const rows::TargetReport& report, const Topology& topology) {
  json["waiting"] = report.waiting(), json["oldest_ms"] = report.oldest_ms();
  json["in_flight"] = report.in_flight();
  json["refused"] = report.refused(), json["given_up"] = report.given_up();
  json["dropped"] = report.dropped(), json["dropped_ms"] = report.dropped_ms();
  json["error"] = report.error(), json["failing_since_ms"] = report.failing_since_ms();
  const auto node = NodeId::from_bytes(report.error_node());
  json["error_node"] =
      node && !report.error().empty() ? member_name(topology, *node) : std::string();
  json["sent"] = report.sent(), json["failures"] = report.failures();
}

Json watched_json(const WatchedEvent& watched) {
  const rows::ChangeRow& change = watched.event.change();
  Json json;
  json["position"] = watched.position;
  json["time_ms"] = change.time_ms();
  json["event"] = event_name(change.name(), rows::TargetRow::AWS);
  json["bucket"] = watched.event.bucket(), json["key"] = watched.event.key();
  if (std::string version = version_id_of(change); !version.empty()) json["version"] = version;
  if (!change.etag().empty()) json["size"] = change.size();
  if (!change.origin().user().empty()) json["user"] = change.origin().user();
  return json;
}

Error watch_error(const std::string& bucket, Error error) {
  if (error.code == ErrorCode::kStale)
    return {ErrorCode::kConflict,
            fmt::format("the events after this position are no longer kept: a watcher can be away "
                        "for {} minutes. List the bucket, and watch without --from",
                        kWatchKept.count()),
            {}};
  if (error.code == ErrorCode::kCancelled) return {ErrorCode::kUnavailable, "the node stops", {}};
  if (error.code == ErrorCode::kNoSuchBucket)
    error.message = "there is no bucket " + bucket + "; covey bucket list shows them";
  return error;
}

}  // namespace

Task<HttpResponse> EventsApi::answer(std::string method, std::string verb, Json wish) {
  if (method == "GET" && verb.empty()) {
    const auto all = co_await list(std::move(wish));
    co_return all ? reply(200, *all) : error_reply(all.error());
  }
  if (method == "GET" && verb == "watch") {
    const auto seen = co_await watch(wish);
    if (!seen) co_return error_reply(watch_error(text_of(wish, "bucket"), seen.error()));
    co_return reply(200, *seen);
  }
  if (method != "POST" || (verb != "retry" && verb != "forget"))
    co_return error_reply(ErrorCode::kNotFound,
                          fmt::format("the admin API has no {} /v1/events/{}", method, verb));
  const std::string name = text_of(wish, "name");
  const auto target =
      co_await find_target(sources_.events.targets(), name, call_deadline(sources_.clock));
  if (!target) co_return error_reply(target.error());
  Status done;
  if (verb == "retry")
    done = co_await sources_.events.retry(name, call_deadline(sources_.clock));
  else
    done = co_await sources_.events.forget(name, call_deadline(sources_.clock));
  if (!done) co_return error_reply(done.error());
  co_return reply(200, Json{{"name", name}});
}

// A node that is cut off still says what it knows, and names the nodes that it could not ask.
Task<Result<Json>> EventsApi::list(Json wish) {
  EventTargets& targets = sources_.events.targets();
  const std::string only = text_of(wish, "name");
  const bool details = flag_of(wish, "details");
  const auto found = co_await find_target(targets, only, call_deadline(sources_.clock));
  if (!only.empty() && !targets.find(only) && !found)
    co_return fail(found.code(), found.error().message);
  Json shown = Json::array();
  if (targets.list().empty()) co_return shown;
  Result<std::vector<BucketRef>> buckets = fail(ErrorCode::kUnavailable);
  if (details) buckets = co_await sources_.buckets.all(call_deadline(sources_.clock));
  const Events::Reports reports = co_await sources_.events.reports(call_deadline(sources_.clock));
  for (const TargetRef& target : targets.list()) {
    const std::string& name = target->name();
    if (!only.empty() && name != only) continue;
    const auto at = std::find_if(reports.targets.begin(), reports.targets.end(),
                                 [&name](const auto& one) { return one.name() == name; });
    const rows::TargetReport report = at == reports.targets.end() ? rows::TargetReport() : *at;
    Json json = target_json(*target, sources_.names);
    tell_report(json, report, sources_.topology);
    json["now_ms"] = sources_.clock.wall_now().ms;
    json["silent"] = Json::array();
    for (const NodeId& node : reports.silent)
      json["silent"].push_back(member_name(sources_.topology, node));
    if (details) {
      json["buckets"] = buckets ? Json::array() : Json();  // null: they could not be read
      for (size_t i = 0; buckets && i < buckets->size(); ++i)
        if (feeds(*(*buckets)[i], name)) json["buckets"].push_back((*buckets)[i]->name);
      json["aside"] = Json::array();
      for (const auto& event : report.aside())
        json["aside"].push_back(aside_json(event, target->format()));
    }
    shown.push_back(std::move(json));
  }
  co_return shown;
}

Task<Result<Json>> EventsApi::watch(Json wish) {
  CO_TRY_STATUS(check_events_level(sources_.topology));
  std::optional<WatchPosition> from;
  if (const std::string given = text_of(wish, "from"); !given.empty()) {
    from = WatchPosition::parse(given);
    if (!from)
      co_return fail(ErrorCode::kInvalid, "--from takes a position that covey watch has printed");
  }
  const bool waits = flag_of(wish, "wait");
  const Freshness freshness = waits ? Freshness::kCached : Freshness::kNow;
  CO_TRY(BucketRef bucket, co_await sources_.buckets.find(
                               text_of(wish, "bucket"), call_deadline(sources_.clock), freshness));
  if (bucket->consistency != Consistency::kStrong)
    co_return fail(ErrorCode::kInvalid, "bucket " + bucket->name +
                                            " has the consistency `available`, and so no events; "
                                            "covey trace --bucket shows its requests");
  CO_TRY(Watched one, co_await sources_.events.watch(std::move(bucket), std::move(from),
                                                     call_deadline(sources_.clock)));
  std::vector<Watched> watched;
  watched.push_back(std::move(one));
  std::vector<WatchedEvent> events;
  if (waits) {
    CO_TRY(events, co_await sources_.events.next(watched, sources_.clock.after(kWatchWaits)));
  }
  rows::EventRules::Rule rule;
  rule.set_prefix(text_of(wish, "prefix")), rule.set_suffix(text_of(wish, "suffix"));
  rule.set_names(static_cast<uint32_t>(number_of(wish, "names", UINT32_MAX)));
  Json json;
  json["position"] = watched.front().position.text();
  json["events"] = Json::array();
  for (const WatchedEvent& seen : events) {
    if (!wants(rule, seen.event.key(), seen.event.change().name())) continue;
    json["events"].push_back(watched_json(seen));
    // As text: to parse it here would hold up the loop.
    if (flag_of(wish, "records"))
      json["events"].back()["message"] =
          event_message({&seen.event, 1}, rows::TargetRow::AWS, sources_.region);
  }
  co_return json;
}

}  // namespace covey
