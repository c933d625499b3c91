#include "features/import/admin/import_api.h"

#include <fmt/format.h>

#include "admin/reply.h"
#include "features/import/source/minio_users.h"
#include "features/replication/admin/link_wish.h"

namespace covey {
namespace {

constexpr std::chrono::seconds kImportCheckStepWithin{120};

constexpr std::pair<std::string_view, rows::ImportRow::Action> kImportWishes[] = {
    {"copy", rows::ImportRow::COPY},     {"prepare", rows::ImportRow::PREPARE},
    {"switch", rows::ImportRow::SWITCH}, {"finish", rows::ImportRow::FINISH},
    {"back", rows::ImportRow::BACK},     {"cancel", rows::ImportRow::CANCEL},
};

}  // namespace

TimePoint ImportApi::soon() const { return call_deadline(sources_.clock); }

Task<HttpResponse> ImportApi::answer(std::string method, std::string verb, Json wish) {
  Result<Json> done = fail(ErrorCode::kNotFound,
                           fmt::format("the admin API has no {} /v1/import/{}", method, verb));
  if (method == "GET" && verb.empty())
    done = co_await status(flag_of(wish, "brief"));
  else if (method == "GET" && verb == "uploads")
    done = co_await open_uploads();
  else if (method == "GET" && verb == "check")
    done = co_await check(text_of(wish, "from"), flag_of(wish, "all"));
  else if (method == "POST" && (verb == "survey" || verb == "start"))
    done = co_await begin(std::move(wish), verb == "start");
  else if (method == "POST" && (verb == "pause" || verb == "resume" || verb == "set"))
    done = co_await adjust(std::move(verb), std::move(wish));
  else if (method == "POST")
    done = co_await pass_on(std::move(verb), flag_of(wish, "force"));
  co_return done ? reply(200, *done) : error_reply(done.error());
}

Task<Status> ImportApi::look(TimePoint deadline) {
  if (!sources_.imports.current()) co_return Status();
  Result<ImportStatus> now = co_await sources_.imports.status(deadline);
  if (!now && !now.is(ErrorCode::kNotFound)) co_return tl::unexpected(now.error());
  // Of two looks at once, the earlier one may end later.
  if (now && (now->state.id() != state_.id() || now->state.serial() >= state_.serial()))
    state_ = std::move(now->state);
  co_return Status();
}

ImportFigures ImportApi::figures() const {
  ImportFigures figures{
      sources_.imports.current(), {}, sources_.health.room_bytes(), sources_.clock.wall_now()};
  if (figures.import && figures.import->id() == state_.id()) figures.state = state_;
  return figures;
}

Task<Result<ImportRef>> ImportApi::find() {
  CO_TRY_STATUS(
      co_await sources_.accounts.users().confirm(soon()));  // it confirms all control tables
  if (ImportRef import = sources_.imports.current()) co_return import;
  co_return fail(ErrorCode::kNotFound,
                 "there is no import; covey import minio --help says how to start one");
}

Task<Result<Json>> ImportApi::status(bool brief) {
  // An import may have begun or ended on another node a moment ago.
  if (!brief) (void)co_await sources_.accounts.users().confirm(soon());
  CO_TRY_STATUS(co_await look(soon()));
  Json json = import_json(figures());
  if (brief || text_of(json, "phase") == "none") co_return json;
  Json back = co_await way_back();
  json["way_back"] = std::move(back);
  co_return json;
}

Task<Json> ImportApi::way_back() {
  const bool on = sources_.links.table().find(kImportName) != nullptr;
  Links::Reports reports;
  if (on) reports = co_await sources_.links.reports(soon());
  uint64_t waiting = 0, waiting_bytes = 0, failed = 0;
  std::string error;
  std::vector<std::string> left_out;
  for (const rows::LinkReport& report : reports.all) {
    if (report.link() != kImportName) continue;
    if (left_out.empty()) left_out.assign(report.left_out().begin(), report.left_out().end());
    waiting += report.waiting(), waiting_bytes += report.waiting_bytes(), failed += report.failed();
    if (error.empty()) error = report.error();
  }
  Json json;
  json["on"] = on, json["waiting"] = waiting, json["waiting_bytes"] = waiting_bytes;
  json["failed"] = failed, json["error"] = error, json["left_out"] = left_out;
  co_return json;
}

Task<Result<Json>> ImportApi::open_uploads() {
  CO_TRY(const ImportRef import, co_await find());
  rows::ImportRow buckets_only = *import;
  buckets_only.set_users(false);
  CO_TRY(const Survey found, co_await survey(sources_.runtime, sources_.accounts, sources_.region,
                                             std::move(buckets_only)));
  Json json;
  json["open_uploads"] = found.open_uploads;
  json["buckets"] = Json::array();
  for (const Survey::Bucket& bucket : found.buckets)
    if (bucket.open_uploads > 0) json["buckets"].push_back(bucket.name);
  co_return json;
}

// The cursor may have any bytes, and JSON takes only text.
Task<Result<Json>> ImportApi::check(std::string from, bool all) {
  std::optional<std::string> cursor = hex_decode(from);
  if (!cursor) co_return fail(ErrorCode::kInvalid, "\"from\" takes the \"next\" of the last step");
  if (from.empty()) {
    CO_TRY_STATUS(co_await find());
  }
  const auto depth = all ? ImportCheck::Depth::kAll : ImportCheck::Depth::kSample;
  CO_TRY(const ImportCheck step,
         co_await sources_.imports.check(std::move(*cursor), depth,
                                         sources_.clock.after(kImportCheckStepWithin)));
  Json json;
  json["compared"] = step.versions, json["bodies"] = step.bodies;
  json["details"] = step.details, json["unsampled"] = step.unsampled;
  json["next"] = hex_encode(step.next);
  json["differences"] = Json::array();
  for (const ImportCheck::Difference& one : step.differences)
    json["differences"].push_back({{"bucket", one.bucket},
                                   {"key", one.key},
                                   {"version_id", one.version_id},
                                   {"what", one.what},
                                   {"at_risk", one.risk != ImportCheck::Risk::kNone}});
  co_return json;
}

Task<Result<Json>> ImportApi::adjust(std::string verb, Json wish) {
  CO_TRY(const ImportRef import, co_await find());
  if (verb != "set") wish = Json::object();
  CO_TRY(rows::LinkRow old, changed_old_store(import->old(), wish));
  if (import->users() && !old.session_token().empty())
    co_return fail(ErrorCode::kInvalid,
                   "this import brings MinIO's users, so it needs the key of the root "
                   "(MINIO_ROOT_USER), without a session token");
  if (verb != "set") old.set_paused(verb == "pause");
  const bool fast = flag_of(wish, "fast", import->fast());
  if (!same_way(old, import->old())) {
    // With a wrong key, clients could not read the bodies that are still to come.
    rows::ImportRow tried = *import;
    *tried.mutable_old() = old;
    tried.set_users(false);
    CO_TRY_STATUS(
        co_await survey(sources_.runtime, sources_.accounts, sources_.region, std::move(tried)));
  }
  CO_TRY_STATUS(co_await sources_.imports.adjust(std::move(old), fast, soon()));
  co_return co_await status(false);
}

Task<Result<Json>> ImportApi::pass_on(std::string verb, bool force) {
  for (const auto& known : kImportWishes) {
    if (known.first != verb) continue;
    CO_TRY(const ImportRef import, co_await find());
    bool with_users = known.second == rows::ImportRow::CANCEL && import->users();
    if (with_users) {
      // After a switch they may own objects that stay. A switch under way may outrun the wish.
      CO_TRY(const ImportStatus now, co_await sources_.imports.status(soon()));
      with_users = now.state.opened_ms() == 0 && (now.import->action() != rows::ImportRow::SWITCH ||
                                                  now.state.answered() >= now.import->attempt());
    }
    CO_TRY(const uint64_t attempt, co_await sources_.imports.request(known.second, force, soon()));
    // A later import would not touch these users, so they would keep the rights of today.
    if (with_users) {
      CO_TRY_STATUS(co_await remove_minio_users(sources_.runtime, sources_.accounts, import->id()));
    }
    Json json;
    json["id"] = import->id(), json["attempt"] = attempt;
    co_return json;
  }
  co_return fail(ErrorCode::kNotFound, "the admin API has no POST /v1/import/" + verb);
}

}  // namespace covey
