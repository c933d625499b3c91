#include "features/restore/core/restore_walk.h"

#include "base/async/together.h"
#include "store/meta/damaged_row.h"

namespace covey {
namespace {

constexpr Duration kRestoreKeyWithin = std::chrono::seconds(30);
constexpr Duration kFarCopyWithin = std::chrono::hours(24);  // it fetches the body
constexpr size_t kRestoresAtOnce = 32;
constexpr size_t kRestoreWhyBytesMax = 200;
constexpr const char* kCannotGoOn = "restore";  // Error::detail: the fault is not one key's

std::unexpected<Error> unfit_bucket(const BucketState& bucket, const char* why) {
  return fail(ErrorCode::kInvalid, "bucket " + bucket.name + " " + why, kCannotGoOn);
}

bool is_fault_of_key(const Error& error) {
  const ErrorCode code = error.code;
  return error.detail != kCannotGoOn && error.detail != kDamagedRow &&
         (code == ErrorCode::kCorrupt || code == ErrorCode::kDenied ||
          code == ErrorCode::kInvalid || code == ErrorCode::kNotImplemented ||
          code == ErrorCode::kTooLarge);
}

}  // namespace

Status check_restore_source(const BucketState& bucket) {
  if (bucket.import.closed) return unfit_bucket(bucket, "is unavailable during the import");
  if (bucket.has_versions() && bucket.consistency == Consistency::kStrong) return {};
  return unfit_bucket(
      bucket, "has never had versioning enabled, so there are no earlier versions to restore");
}

Status check_restore_target(const BucketState& target, bool in_place) {
  if (target.import.closed) return unfit_bucket(target, "is unavailable during the import");
  if (target.consistency != Consistency::kStrong)
    return unfit_bucket(target, "uses `available` consistency, but a restore requires `strong`");
  if (target.versioning == Versioning::kEnabled || (!in_place && !target.has_versions())) return {};
  return unfit_bucket(
      target,
      "has versioning suspended, so a restore could destroy a version; enable versioning first");
}

RestoreWalk::RestoreWalk(Runtime runtime, ObjectStore& store, rows::RestoreRow wish,
                         BucketRef source, BucketRef target)
    : runtime_(runtime), store_(store), wish_(std::move(wish)), source_(std::move(source)) {
  // Replicas make each write ask again if the bucket's settings have changed.
  auto permit = [same = in_place()](const BucketState& now) {
    return check_restore_target(now, same);
  };
  if (target) target_ = OpenBucket(std::move(target), permit);
}

Task<Result<bool>> RestoreWalk::next_page(rows::RestoreProgressRow& progress, size_t versions,
                                          int named_max) {
  HistoryQuery query{source_, wish_.prefix(), progress.after(), {wish_.to_ms()}, versions};
  CO_TRY(const HistoryPage page, co_await read_histories(store_, runtime_.clock, std::move(query)));
  std::vector<Outcome> outcomes(page.keys.size());
  auto one = [&](size_t i) { return do_key(page.keys[i], outcomes[i]); };
  CO_TRY_STATUS(co_await for_each_at_once(runtime_.loop, outcomes.size(), kRestoresAtOnce, one));
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const auto& [kind, why] = outcomes[i];
    progress.set_after(page.keys[i].key());
    progress.set_keys(progress.keys() + 1);
    progress.set_same(progress.same() + (kind == Outcome::kSame));
    progress.set_restored(progress.restored() + (kind == Outcome::kRestored));
    progress.set_deleted(progress.deleted() + (kind == Outcome::kDeleted));
    progress.set_lost(progress.lost() + (kind == Outcome::kLost));
    progress.set_changed(progress.changed() + (kind == Outcome::kChanged));
    progress.set_failed(progress.failed() + (kind == Outcome::kFailed));
    if (why.empty() || progress.left_size() >= named_max) continue;
    rows::RestoreProgressRow::Left& left = *progress.add_left();
    left.set_key(page.keys[i].key()), left.set_why(why.substr(0, kRestoreWhyBytesMax));
  }
  co_return page.more;
}

Task<Status> RestoreWalk::do_key(const KeyHistory& history, Outcome& outcome) {
  const PastState state = state_at(history, {wish_.to_ms()});
  Result<Outcome::Kind> done = Outcome::kNothing;
  if (state == PastState::kLost)
    done = Outcome::kLost;
  else if (in_place())
    done = co_await restore_in_place(history, state == PastState::kObject);
  else if (state == PastState::kObject)
    done = co_await copy_to_target(history);
  if (!done && !is_fault_of_key(done.error())) co_return std::unexpected(done.error());
  outcome.kind = done.value_or(Outcome::kFailed);
  if (!done) outcome.why = to_string(done.error());
  if (outcome.kind == Outcome::kLost) outcome.why = "the version from that time no longer exists";
  if (outcome.kind == Outcome::kChanged) outcome.why = "modified after the restore began";
  co_return Status();
}

Task<Result<RestoreWalk::Outcome::Kind>> RestoreWalk::restore_in_place(const KeyHistory& history,
                                                                       bool existed) {
  const ListedVersion &latest = history.latest, &past = history.past;
  const Outcome::Kind changes = existed ? Outcome::kRestored : Outcome::kDeleted;
  bool is_right = existed ? past.latest : latest.deletion;
  if (existed && !is_right && !latest.deletion && latest.object.etag == past.object.etag) {
    CO_TRY(is_right, co_await is_same(past, source_, latest.version_id));
  }
  // Such a version is the restore's own, of an earlier try, or a client's, which it must not undo.
  const bool is_recent = target_ && latest.object.modified.ms > wish_.began_ms();
  if (is_recent) co_return is_right ? changes : Outcome::kChanged;
  if (is_right) co_return existed ? Outcome::kSame : Outcome::kNothing;
  if (!target_) co_return changes;
  Conditions unchanged;
  unchanged.if_version = latest.version;
  if (existed) {
    CO_TRY_STATUS(co_await copy(past, std::move(unchanged)));
    co_return changes;
  }
  DeleteRequest request{target_, history.key(), target_->owner, {}, std::move(unchanged)};
  CO_TRY_STATUS(
      co_await store_.remove(std::move(request), runtime_.clock.after(kRestoreKeyWithin)));
  co_return changes;
}

Task<Result<RestoreWalk::Outcome::Kind>> RestoreWalk::copy_to_target(const KeyHistory& history) {
  if (!target_) co_return Outcome::kRestored;
  Conditions absent;
  absent.if_none_match.emplace_back("*");
  const auto copied = co_await copy(history.past, std::move(absent));
  if (copied) co_return Outcome::kRestored;
  if (!copied.is(ErrorCode::kPreconditionFailed)) co_return std::unexpected(copied.error());
  CO_TRY(const bool same, co_await is_same(history.past, target_, std::nullopt));
  co_return same ? Outcome::kRestored : Outcome::kChanged;
}

Task<Result<ObjectInfo>> RestoreWalk::copy(const ListedVersion& version, Conditions conditions) {
  CopyRequest request;
  request.source_bucket = source_, request.bucket = target_;
  request.source_key = request.key = version.object.key;
  request.source_version = version.version_id;
  request.conditions = std::move(conditions);
  request.verbatim = true;
  if (!in_place()) request.owner = target_->owner;
  return store_.copy(std::move(request),
                     runtime_.clock.after(version.far ? kFarCopyWithin : kRestoreKeyWithin));
}

Task<Result<bool>> RestoreWalk::is_same(const ListedVersion& version, OpenBucket bucket,
                                        std::optional<std::string> other) {
  const TimePoint deadline = runtime_.clock.after(kRestoreKeyWithin);
  GetRequest first{source_, version.object.key, version.version_id};
  GetRequest second{std::move(bucket), version.object.key, std::move(other)};
  CO_TRY(const GetResult one, co_await store_.head(std::move(first), deadline));
  CO_TRY(const GetResult two, co_await store_.head(std::move(second), deadline));
  // Ransomware copies objects onto themselves under a key of its own.
  auto seen = [](const ObjectInfo& info) {
    return std::tie(info.etag, info.size, info.headers, info.user_metadata, info.tags,
                    info.encryption.kind, info.encryption.key_name, info.encryption.client_check);
  };
  co_return seen(one.info) == seen(two.info) && (!in_place() || one.info.acl == two.info.acl);
}

}  // namespace covey
