#include "features/restore/core/restorer.h"

#include <fmt/format.h>

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr char kRestoreTable[] = "restores";
constexpr char kRestoreWish = 'r', kRestoreProgress = 'p';
constexpr Duration kRestoreLook = std::chrono::seconds(2);
constexpr Duration kRestoreStep = std::chrono::seconds(10);
constexpr Duration kClockWaitMax = std::chrono::seconds(5);
constexpr int kLeftNamedMax = 20;  // a control row has 64 KiB
constexpr int kPageTriesMax = 4;

// A client has changed a key between the listing and the write.
bool lost_a_race(const Result<bool>& done) {
  return done.is(ErrorCode::kPreconditionFailed) || done.is(ErrorCode::kNoSuchVersion) ||
         done.is(ErrorCode::kNoSuchKey) || done.is(ErrorCode::kConflict);
}

}  // namespace

std::optional<Restore> Restorer::find(const std::string& target) const {
  Restore restore;
  const auto wish = tables_.get(kRestoreTable, kRestoreWish + target);
  if (!wish || !restore.wish.ParseFromString(*wish)) return std::nullopt;
  const auto known = tables_.get(kRestoreTable, kRestoreProgress + target);
  if (!known || !restore.progress.ParseFromString(*known) ||
      restore.progress.id() != restore.wish.id())
    restore.progress.Clear();
  restore.progress.set_id(restore.wish.id());
  return restore;
}

std::vector<Restore> Restorer::running() const {
  std::vector<Restore> all;
  for (const auto& [key, value] : tables_.list(kRestoreTable))
    if (key.starts_with(kRestoreWish))
      if (auto one = find(key.substr(1)); one && one->is_running()) all.push_back(std::move(*one));
  return all;
}

Task<Status> Restorer::start(rows::RestoreRow wish, TimePoint deadline) {
  Restore restore{std::move(wish)};
  restore.wish.set_id(runtime_.rng.id<OperationId>().hex());
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (const auto last = find(restore.target()); last && last->is_running())
    co_return fail(ErrorCode::kConflict,
                   fmt::format("a restore into bucket {0} is already running; follow it with "
                               "`covey bucket restore {0} --status` or stop it with --cancel",
                               restore.target()));
  co_return co_await tables_.put(kRestoreTable, kRestoreWish + restore.target(),
                                 restore.wish.SerializeAsString(), deadline);
}

Task<Status> Restorer::cancel(std::string target, TimePoint deadline) {
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  std::optional<Restore> restore = find(target);
  if (!restore || !restore->is_running())
    co_return fail(ErrorCode::kConflict, "no restore is running for bucket " + target);
  restore->wish.set_cancelled(true);
  co_return co_await tables_.put(kRestoreTable, kRestoreWish + target,
                                 restore->wish.SerializeAsString(), deadline);
}

Job Restorer::job() {
  Job job;
  job.name = "restore";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.due = [this] { return !running().empty() && is_first_live_member(topology_); };
  job.pause = every(kRestoreLook);
  job.progress = [this] {
    JobProgress progress;
    for (const Restore& one : running())
      progress.doing += fmt::format("{}{}: {} processed", progress.doing.empty() ? "" : "; ",
                                    one.target(), human_count(one.progress.keys(), "key"));
    return progress;
  };
  return job;
}

Task<Status> Restorer::pass(Scope& scope) {
  // A node that was away may not know that a restore has ended.
  CO_TRY_STATUS(co_await tables_.confirm(runtime_.clock.after(kRestoreStep)));
  std::vector<Restore> all = running();
  Status worst;
  for (Restore& restore : all) {
    const Status done = co_await work(scope, restore);
    if (done || scope.stop_requested()) continue;
    restore.progress.set_error(to_string(done.error()));
    if (done.is(ErrorCode::kInvalid) || done.is(ErrorCode::kNoSuchBucket))
      restore.progress.set_ended_ms(runtime_.clock.wall_now().ms);
    else
      worst = done;
    (void)co_await save(restore);  // else the next pass meets the same fault
  }
  co_return worst;
}

// Another node may have gone further meanwhile.
bool Restorer::is_wanted(const Restore& restore) const {
  const auto now = find(restore.target());
  return now && now->wish.id() == restore.wish.id() && now->progress.ended_ms() == 0 &&
         now->progress.after() <= restore.progress.after();
}

Task<Status> Restorer::save(const Restore& restore) {
  if (!is_wanted(restore)) co_return Status();
  co_return co_await tables_.put(kRestoreTable, kRestoreProgress + restore.target(),
                                 restore.progress.SerializeAsString(),
                                 runtime_.clock.after(kRestoreStep));
}

Task<Result<BucketRef>> Restorer::find_bucket(std::string name, std::string id) {
  auto found =
      co_await store_.buckets().find(name, runtime_.clock.after(kRestoreStep), Freshness::kNow);
  if (found ? (*found)->id.view() == id : !found.is(ErrorCode::kNoSuchBucket)) co_return found;
  co_return fail(ErrorCode::kNoSuchBucket, "bucket " + name + " was deleted");
}

Task<Status> Restorer::work(Scope& scope, Restore& restore) {
  const rows::RestoreRow& wish = restore.wish;
  const bool in_place = wish.into().empty();
  CO_TRY(const BucketRef source, co_await find_bucket(wish.bucket(), wish.bucket_id()));
  BucketRef target = source;
  if (!in_place) {
    CO_TRY(target, co_await find_bucket(wish.into(), wish.into_id()));
  }
  CO_TRY_STATUS(check_restore_target(*target, in_place));
  // Its versions have to be dated after its start: by that time it is undone.
  const Duration early =
      std::chrono::milliseconds(wish.began_ms() + 1 - runtime_.clock.wall_now().ms);
  if (early > Duration(0))
    (void)co_await scope.sleep(runtime_.clock, std::min(early, kClockWaitMax));
  RestoreWalk walk(runtime_, store_, wish, source, target);
  for (int tries = 1; restore.progress.ended_ms() == 0; ++tries) {
    if (scope.stop_requested() || !is_first_live_member(topology_) || !is_wanted(restore) ||
        find(restore.target())->wish.cancelled())
      co_return Status();
    const Result<bool> more =
        co_await walk.next_page(restore.progress, page_versions, kLeftNamedMax);
    if (lost_a_race(more) && tries < kPageTriesMax) continue;
    if (!more) co_return std::unexpected(more.error());
    tries = 0;
    restore.progress.clear_error();
    if (!*more) restore.progress.set_ended_ms(runtime_.clock.wall_now().ms);
    CO_TRY_STATUS(co_await save(restore));
  }
  const rows::RestoreProgressRow& done = restore.progress;
  log_info("restore of {}: {} restored, {} deleted, {} not restored", restore.target(),
           human_count(done.restored(), "key"), done.deleted(),
           done.lost() + done.changed() + done.failed());
  co_return Status();
}

}  // namespace covey
