#include "features/import/admin/import_api.h"

#include "features/import/source/minio_users.h"
#include "features/replication/admin/link_request.h"

namespace covey {
namespace {

constexpr std::chrono::seconds kImportCheckStepWithin{120};
constexpr std::chrono::seconds kImportLookWithin{1};

}  // namespace

ImportApi::ImportApi(AdminRegistry& admin, Sources sources) : sources_(std::move(sources)) {
  admin.on(api::kGetImport, &ImportApi::status, this);
  admin.on(api::kCheckImport, &ImportApi::check, this);
  admin.on(api::kGetImportUploads, &ImportApi::open_uploads, this);
  admin.on(api::kSurveyImport, &ImportApi::preview, this);
  admin.on(api::kStartImport, &ImportApi::start, this);
  admin.on(api::kSetImport, &ImportApi::adjust, this, std::nullopt);
  admin.on(api::kPauseImport, &ImportApi::adjust, this, true, api::ImportChange());
  admin.on(api::kResumeImport, &ImportApi::adjust, this, false, api::ImportChange());
  admin.on(api::kPrepareImport, &ImportApi::pass_on, this, rows::ImportRow::PREPARE);
  admin.on(api::kCopyImport, &ImportApi::pass_on, this, rows::ImportRow::COPY);
  admin.on(api::kSwitchImport, &ImportApi::pass_on, this, rows::ImportRow::SWITCH);
  admin.on(api::kSwitchImportBack, &ImportApi::pass_on, this, rows::ImportRow::BACK);
  admin.on(api::kFinishImport, &ImportApi::pass_on, this, rows::ImportRow::FINISH);
  admin.on(api::kCancelImport, &ImportApi::pass_on, this, rows::ImportRow::CANCEL);
  admin.problems.emplace_back([this] { return import_problems(figures()); });
  admin.metrics.emplace_back([this](MetricText& out) { tell_import(out, figures()); });
  admin.status.emplace_back([this](api::ClusterStatus& cluster) {
    if (const ImportFigures now = figures(); now.import) cluster.import = describe_import(now);
  });
  admin.looks.emplace_back([this] { return look_briefly(); });
}

Task<Status> ImportApi::look(TimePoint deadline) {
  if (!sources_.imports.current()) co_return Status();
  Result<ImportStatus> now = co_await sources_.imports.status(deadline);
  if (!now && !now.is(ErrorCode::kNotFound)) co_return std::unexpected(now.error());
  // Of two looks at once, the earlier one may end later.
  if (now && (now->state.id() != state_.id() || now->state.serial() >= state_.serial()))
    state_ = std::move(now->state);
  co_return Status();
}

// Without a majority the last figures stay, and another problem says why.
Task<void> ImportApi::look_briefly() {
  (void)co_await look(sources_.clock.after(kImportLookWithin));
}

ImportFigures ImportApi::figures() const {
  ImportFigures figures{
      sources_.imports.current(), {}, sources_.health.room_bytes(), sources_.clock.wall_now()};
  if (figures.import && figures.import->id() == state_.id()) figures.state = state_;
  return figures;
}

Task<Result<ImportRef>> ImportApi::find() {
  CO_TRY_STATUS(co_await sources_.accounts.users().confirm(
      sources_.soon()));  // it confirms all control tables
  if (ImportRef import = sources_.imports.current()) co_return import;
  co_return fail(ErrorCode::kNotFound,
                 "no import is in progress; to start one, see `covey import minio --help`");
}

Task<Result<api::ImportState>> ImportApi::status(api::ImportQuestion request) {
  // An import may have begun or ended on another node a moment ago.
  if (!request.brief) (void)co_await sources_.accounts.users().confirm(sources_.soon());
  CO_TRY_STATUS(co_await look(sources_.soon()));
  api::ImportState answer = describe_import(figures());
  if (!request.brief && answer.progress) answer.way_back = co_await way_back();
  co_return answer;
}

Task<api::ImportWayBack> ImportApi::way_back() {
  api::ImportWayBack back{.on = sources_.links.table().find(kImportName) != nullptr};
  if (!back.on) co_return back;
  const Links::Reports reports = co_await sources_.links.reports(sources_.soon());
  for (const rows::LinkReport& report : reports.all) {
    if (report.link() != kImportName) continue;
    if (back.left_out.empty())
      back.left_out.assign(report.left_out().begin(), report.left_out().end());
    back.waiting += report.waiting(), back.waiting_bytes += report.waiting_bytes();
    back.failed += report.failed();
    if (back.error.empty()) back.error = report.error();
  }
  co_return back;
}

Task<Result<api::ImportUploads>> ImportApi::open_uploads() {
  CO_TRY(const ImportRef import, co_await find());
  rows::ImportRow buckets_only = *import;
  buckets_only.set_users(false);
  CO_TRY(const Survey found, co_await survey(sources_.runtime, sources_.accounts,
                                             sources_.config.region, std::move(buckets_only)));
  api::ImportUploads answer{found.open_uploads};
  for (const Survey::Bucket& bucket : found.buckets)
    if (bucket.open_uploads > 0) answer.buckets.push_back(bucket.name);
  co_return answer;
}

// The cursor may have any bytes, and JSON takes only text.
Task<Result<api::ImportCheckStep>> ImportApi::check(api::ImportCheckRequest request) {
  std::optional<std::string> cursor = hex_decode(request.from);
  if (!cursor)
    co_return fail(ErrorCode::kInvalid,
                   "\"from\" must be the \"next\" value returned by the previous step");
  if (request.from.empty()) {
    CO_TRY_STATUS(co_await find());
  }
  const auto depth = request.all ? ImportCheck::Depth::kAll : ImportCheck::Depth::kSample;
  CO_TRY(const ImportCheck step,
         co_await sources_.imports.check(std::move(*cursor), depth,
                                         sources_.clock.after(kImportCheckStepWithin)));
  api::ImportCheckStep answer{step.versions, step.bodies, step.details, step.unsampled,
                              hex_encode(step.next)};
  for (const ImportCheck::Difference& one : step.differences)
    answer.differences.push_back(
        {one.bucket, one.key, one.version_id, one.what, one.risk != ImportCheck::Risk::kNone});
  co_return answer;
}

Task<Result<api::ImportState>> ImportApi::adjust(std::optional<bool> paused,
                                                 api::ImportChange request) {
  CO_TRY(const ImportRef import, co_await find());
  CO_TRY(rows::LinkRow old, changed_old_store(import->old(), request.remote));
  if (import->users() && !old.session_token().empty())
    co_return fail(ErrorCode::kInvalid,
                   "this import includes MinIO's users, so it requires the root user's key "
                   "(MINIO_ROOT_USER) without a session token");
  old.set_paused(paused.value_or(old.paused()));
  const bool fast = request.fast.value_or(import->fast());
  if (!same_way(old, import->old())) {
    // With a wrong key, clients could not read the bodies that are still to come.
    rows::ImportRow tried = *import;
    *tried.mutable_old() = old;
    tried.set_users(false);
    CO_TRY_STATUS(co_await survey(sources_.runtime, sources_.accounts, sources_.config.region,
                                  std::move(tried)));
  }
  CO_TRY_STATUS(co_await sources_.imports.adjust(import, std::move(old), fast, sources_.soon()));
  const api::ImportQuestion in_full;
  co_return co_await status(in_full);
}

Task<Result<api::ImportAttempt>> ImportApi::pass_on(rows::ImportRow::Action action,
                                                    api::ImportStep request) {
  CO_TRY(const ImportRef import, co_await find());
  bool with_users = action == rows::ImportRow::CANCEL && import->users();
  if (with_users) {
    // After a switch they may own objects that stay. A switch under way may outrun the request.
    CO_TRY(const ImportStatus now, co_await sources_.imports.status(sources_.soon()));
    with_users = now.state.opened_ms() == 0 && (now.import->action() != rows::ImportRow::SWITCH ||
                                                now.state.answered() >= now.import->attempt());
  }
  CO_TRY(const uint64_t attempt,
         co_await sources_.imports.request(action, request.force, sources_.soon()));
  // A later import would not touch these users, so they would keep the rights of today.
  if (with_users) {
    CO_TRY_STATUS(co_await remove_minio_users(sources_.runtime, sources_.accounts, import->id()));
  }
  co_return api::ImportAttempt{import->id(), attempt};
}

}  // namespace covey
