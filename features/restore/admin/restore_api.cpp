#include "features/restore/admin/restore_api.h"

#include <fmt/format.h>

#include "proto/protocol.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/new_bucket.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr Duration kPlanStep = std::chrono::seconds(1);
constexpr int kPlanNamesMax = 5000;  // then a step ends

api::RestoreCounts counts_of(const rows::RestoreProgressRow& row) {
  api::RestoreCounts counts{row.keys(), row.restored(), row.deleted(), row.same(),
                            row.lost(), row.changed(),  row.failed()};
  for (const auto& one : row.left()) counts.left.push_back({one.key(), one.why()});
  return counts;
}

std::vector<std::string> restore_warnings(const BucketState& bucket, const rows::RestoreRow& wish) {
  std::vector<std::string> all;
  auto removes = [](const LifecycleRule& rule) { return rule.enabled && rule.expire_past_days; };
  if (std::ranges::any_of(bucket.lifecycle.rules, removes))
    all.emplace_back(
        "a lifecycle rule expires noncurrent versions, even during a restore. Keys with no "
        "remaining versions are not included in the counts");
  if (bucket.quota.bytes && wish.into().empty())
    all.emplace_back(
        "restored versions count toward the bucket's quota, although they use no additional space");
  if (bucket.replicates && wish.into().empty())
    all.emplace_back(
        "restored versions will be replicated over the bucket's links like any other new version");
  return all;
}

}  // namespace

RestoreApi::RestoreApi(AdminRegistry& admin, const AdminCore& core, Runtime runtime,
                       ObjectStore& store, Restorer& restorer)
    : core_(core), runtime_(runtime), store_(store), restorer_(restorer) {
  admin.on(api::kPlanRestore, &RestoreApi::plan, this);
  admin.on(api::kStartRestore, &RestoreApi::start, this);
  admin.on(api::kGetRestore, &RestoreApi::show, this);
  admin.on(api::kCancelRestore, &RestoreApi::cancel, this);
}

Task<Status> RestoreApi::check_other_bucket(rows::RestoreRow& wish) {
  if (!valid_bucket_name(wish.into()) || wish.into() == wish.bucket())
    co_return fail(ErrorCode::kInvalid,
                   "invalid value for --into: expected the name of a different bucket (3 to 63 "
                   "characters from a-z, 0-9, '.' and '-')");
  auto found = co_await core_.buckets.find(wish.into(), core_.soon(), Freshness::kNow);
  if (found.is(ErrorCode::kNoSuchBucket)) co_return Status();
  CO_TRY(const BucketRef target, std::move(found));
  CO_TRY_STATUS(check_restore_target(*target, false));
  wish.set_into_id(std::string(target->id.view()));
  const auto last = restorer_.find(wish.into());
  if (last && last->wish.into_id() == wish.into_id() && last->wish.to_ms() == wish.to_ms() &&
      last->wish.bucket_id() == wish.bucket_id() && last->wish.prefix() == wish.prefix())
    co_return Status();  // it goes on with what that one has left
  ListRequest first{target, wish.prefix(), {}, {}, 1};
  CO_TRY(const ListResult listed, co_await store_.list(std::move(first), core_.soon()));
  if (listed.objects.empty()) co_return Status();
  co_return fail(ErrorCode::kConflict,
                 fmt::format("bucket {} already contains objects{}, which would be mixed with the "
                             "restored ones; specify a new bucket with --into",
                             wish.into(), wish.prefix().empty() ? "" : " with this prefix"));
}

Task<Result<RestoreApi::Checked>> RestoreApi::check(api::RestoreRequest request) {
  CO_TRY_STATUS(check_level(core_.topology, kRestoreLevel, "restores"));
  auto found = co_await core_.buckets.find(request.bucket, core_.soon(), Freshness::kNow);
  if (!found) co_return std::unexpected(of_bucket(request.bucket, found.error()));
  Checked checked{{}, *found};
  const BucketState& source = *checked.source;
  CO_TRY_STATUS(check_restore_source(source));
  WallTime now = core_.clock.wall_now();
  // Restoring to the start undoes a restore. A whole second would include the restore's own writes.
  if (now.ms % 1000 == 0) ++now.ms;
  WallTime to{request.ago_ms > 0 ? now.ms - request.ago_ms : request.to_ms};
  if (to.ms / 1000 == now.ms / 1000)
    to = std::min(to, now);  // the current second, as far as it has come
  if (to > now)
    co_return fail(
        ErrorCode::kInvalid,
        "the requested time is in the future (the current time is " + iso8601(now) + ")");
  // Else a wrong year would delete every key.
  if (to < source.created)
    co_return fail(ErrorCode::kInvalid,
                   fmt::format("bucket {} did not exist at that time; it was created at {}",
                               source.name, iso8601(source.created)));
  if (request.prefix.size() > kObjectKeyBytesMax)
    co_return fail(ErrorCode::kInvalid, "the prefix must not exceed 1024 bytes");
  rows::RestoreRow& wish = checked.wish;
  wish.set_bucket(source.name), wish.set_bucket_id(std::string(source.id.view()));
  wish.set_prefix(request.prefix), wish.set_into(request.into);
  wish.set_to_ms(to.ms), wish.set_began_ms(now.ms), wish.set_keys(request.planned);
  if (request.into.empty()) {
    CO_TRY_STATUS(check_restore_target(source, true));
  } else {
    CO_TRY_STATUS(co_await check_other_bucket(wish));
  }
  co_return checked;
}

Task<Result<api::RestorePlan>> RestoreApi::plan(api::RestoreRequest request) {
  CO_TRY(const Checked checked, co_await check(request));
  RestoreWalk walk(runtime_, store_, checked.wish, checked.source, nullptr);
  rows::RestoreProgressRow progress;
  progress.set_after(request.after);
  const TimePoint until = core_.clock.after(kPlanStep);
  bool more = true;
  do {
    CO_TRY(more, co_await walk.next_page(progress, restorer_.page_versions, INT32_MAX));
  } while (more && core_.clock.now() < until && progress.left_size() < kPlanNamesMax);
  co_return api::RestorePlan{checked.wish.to_ms(), counts_of(progress),
                             restore_warnings(*checked.source, checked.wish),
                             more ? progress.after() : std::string()};
}

Task<Result<api::RestoreState>> RestoreApi::start(api::RestoreRequest request) {
  CO_TRY(Checked checked, co_await check(request));
  if (!request.into.empty() && checked.wish.into_id().empty()) {
    NewBucket wanted{request.into, checked.source->owner, core_.config.region};
    if (core_.config.new_buckets == "closed") close_settings(wanted.settings);
    const auto made = co_await core_.buckets.create(std::move(wanted), core_.soon());
    if (!made) co_return std::unexpected(of_bucket(request.into, made.error()));
    checked.wish.set_into_id(std::string((*made)->id.view()));
  }
  CO_TRY_STATUS(co_await restorer_.start(std::move(checked.wish), core_.soon()));
  co_return show({request.into.empty() ? request.bucket : request.into});
}

Task<Result<api::RestoreState>> RestoreApi::cancel(api::ByBucket request) {
  CO_TRY_STATUS(co_await restorer_.cancel(request.bucket, core_.soon()));
  co_return show(request);
}

Result<api::RestoreState> RestoreApi::show(const api::ByBucket& request) const {
  const std::optional<Restore> restore = restorer_.find(request.bucket);
  if (!restore) return fail(ErrorCode::kNotFound, "no restore found for bucket " + request.bucket);
  const auto& [wish, progress] = *restore;
  const char* state = wish.cancelled() ? "cancelled" : "running";
  if (progress.ended_ms() != 0) state = progress.error().empty() ? "done" : "failed";
  return api::RestoreState{
      wish.bucket(),   wish.into(),         wish.prefix(), wish.to_ms(),        state,
      wish.began_ms(), progress.ended_ms(), wish.keys(),   counts_of(progress), progress.error()};
}

}  // namespace covey
