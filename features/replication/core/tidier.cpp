#include "features/replication/core/tidier.h"

#include <algorithm>

#include "base/async/backoff.h"
#include "base/async/together.h"
#include "base/core/seeded_bug.h"
#include "features/events/core/subscriptions.h"
#include "proto/protocol.h"
#include "store/objects/buckets/step.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

constexpr size_t kTidyRowsAtOnce = 512, kTidyWritesAtOnce = 16;
constexpr Duration kTidyBreath = std::chrono::milliseconds(2);
// A look walks over all rows, so it comes a few times within the time that they are kept.
constexpr int kLooksWithinKeep = 8;
constexpr Duration kTidyPauseMax = std::chrono::hours(24);

Duration look_again_in(Duration kept) {
  return kept == Duration(0) ? kTidyPauseMax : std::min(kept / kLooksWithinKeep, kTidyPauseMax);
}

}  // namespace

Job Tidier::job() {
  Job job;
  job.name = "link-tidy";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.first_after = deps_.settings.tidy_pause;
  job.pause = every(deps_.settings.tidy_pause);
  job.due = [this] { return deps_.topology.layout()->level >= kLinkLevel; };
  return job;
}

Task<Status> Tidier::pass(Scope& scope) {
  Status graves;
  if (deps_.runtime.clock.now() >= graves_after_) {
    bool skipped = false;
    graves = co_await forget_graves(scope, skipped);
    // Soon after a start the links' cursors are not known yet, and a node may restart every day.
    const Backoff retry{deps_.settings.tidy_pause, look_again_in(deps_.settings.grave_time)};
    grave_retries_ = graves && !skipped ? 0 : grave_retries_ + 1;
    graves_after_ =
        deps_.runtime.clock.after(grave_retries_ > 0 ? retry.pause(grave_retries_)
                                                     : look_again_in(deps_.settings.grave_time));
  }
  CO_TRY_STATUS(co_await look_after_backups(scope));
  co_return graves;
}

Result<std::vector<Tidier::Dated>> Tidier::find_dated(std::string& next, const std::string& end,
                                                      Duration age) {
  std::vector<Dated> found;
  const int64_t now_ms = deps_.runtime.clock.wall_now().ms, before_ms = now_ms - ms_of(age);
  auto it = deps_.kv.scan(next, end);
  for (size_t n = 0; it->valid() && n < kTidyRowsAtOnce && found.size() < kTidyWritesAtOnce;
       ++n, it->next()) {
    Reader r(it->key());
    const auto table = static_cast<TableId>(r.u8());
    const PartitionId partition = r.u16_be();
    TRY(EntryView entry, view_entry(it->value()));
    if (entry.tombstone || !deps_.registers.streams().first(partition)) continue;
    TRY(rows::HeadRow row, parse_head(entry.row));
    if (row.removed_ms() == 0 || row.removed_ms() > before_ms) continue;
    if (row.default_retention().until_ms() > now_ms) continue;
    // A bucket that is no longer a backup keeps what it has kept.
    if (age == Duration(0) && !row.has_default_retention()) continue;
    std::string key = table == TableId::kHeads ? std::string(r.rest()) : head_key_of(r.rest());
    found.push_back({{TableId::kHeads, partition, std::move(key)}, std::move(row), entry.rank});
  }
  TRY_STATUS(it->status());
  next = it->valid() ? std::string(it->key()) : std::string();
  return found;
}

Task<Result<bool>> Tidier::has_passed(const Dated& one, Duration age) {
  CO_TRY(
      std::vector<WallTime> clocks,
      co_await deps_.registers.clocks(one.head.partition, deps_.runtime.clock.after(kStepTimeout)));
  co_return std::min_element(clocks.begin(), clocks.end())->ms - ms_of(age) >= one.row.removed_ms();
}

// ---- graves

Task<Status> Tidier::forget_graves(Scope& scope, bool& skipped) {
  Status worst;
  for (std::string next = table_begin(TableId::kGraves); !next.empty();) {
    co_await deps_.kv.load_rows(next, table_end(TableId::kGraves), kTidyRowsAtOnce);
    CO_TRY(std::vector<Dated> old,
           find_dated(next, table_end(TableId::kGraves), deps_.settings.grave_time));
    std::vector<Task<Status>> writes;
    for (Dated& grave : old)
      if (deps_.progress.all_told(grave.head, grave.rank) || SEEDED_BUG("link-grave-early"))
        writes.push_back(forget_grave(std::move(grave)));
    skipped = skipped || writes.size() < old.size();
    Status written = co_await together(std::move(writes));
    if (!written) worst = std::move(written);
    if (next.empty()) break;
    const bool go_on = co_await scope.sleep(deps_.runtime.clock, kTidyBreath);
    if (!go_on) break;
  }
  co_return worst;
}

// Without a fence, so that the graves of a deleted bucket go, too.
Task<Status> Tidier::forget_grave(Dated grave) {
  CO_TRY(bool passed, co_await has_passed(grave, deps_.settings.grave_time));
  if (!passed) co_return Status();
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::FORGET), want.set_row(grave.row.SerializeAsString());
  Mutation mutation = new_mutation(deps_.runtime.rng, encode_mutation(kVersioned, want));
  auto done = co_await deps_.registers.mutate(std::move(grave.head), std::move(mutation),
                                              deps_.runtime.clock.after(kStepTimeout));
  if (done || changed_nothing(done)) co_return Status();
  co_return std::unexpected<Error>(std::move(done).error());
}

// ---- backups, and buckets whose default retention holds removals back

Task<Status> Tidier::look_after_backups(Scope& scope) {
  Clock& clock = deps_.runtime.clock;
  CO_TRY(std::vector<BucketRef> all,
         co_await deps_.store.buckets().all(clock.after(4 * kStepTimeout)));
  const std::map<BucketId, TimePoint> before = std::exchange(backups_after_, {});
  Status worst;
  for (const BucketRef& bucket : all) {
    if ((bucket->keep_removed == Duration(0) && !bucket->lock.enabled) || !bucket->linked) continue;
    TimePoint& after = backups_after_[bucket->id];
    // The time to keep may have been shortened.
    if (const auto known = before.find(bucket->id); known != before.end())
      after = std::min(known->second, clock.after(look_again_in(bucket->keep_removed)));
    if (clock.now() < after) continue;
    after = clock.after(look_again_in(bucket->keep_removed));
    for (PartitionId partition : partitions_of(*bucket)) {
      if (!deps_.registers.streams().first(partition)) continue;
      Status done = co_await look_after_backup(scope, bucket, TableId::kVersions, partition);
      if (done) done = co_await look_after_backup(scope, bucket, TableId::kHeads, partition);
      if (!done) worst = std::move(done);
    }
  }
  co_return worst;
}

Task<Status> Tidier::look_after_backup(Scope& scope, BucketRef bucket, TableId table,
                                       PartitionId partition) {
  std::string next = register_store_prefix(table, partition).append(bucket->id.view());
  const std::string end = prefix_end(next);
  while (!next.empty()) {
    const bool go_on = co_await scope.sleep(deps_.runtime.clock, kTidyBreath);
    if (!go_on) break;
    co_await deps_.kv.load_rows(next, end, kTidyRowsAtOnce);
    CO_TRY(std::vector<Dated> old, find_dated(next, end, bucket->keep_removed));
    std::vector<Task<Status>> writes;
    for (Dated& version : old) writes.push_back(remove_version(bucket, std::move(version)));
    CO_TRY_STATUS(co_await together(std::move(writes)));
  }
  co_return Status();
}

Task<Status> Tidier::remove_version(BucketRef bucket, Dated version) {
  const TimePoint deadline = deps_.runtime.clock.after(4 * kStepTimeout);
  DeleteRequest request;
  request.bucket = OpenBucket(bucket, [kept = bucket->keep_removed](const BucketState& now) {
    return now.keep_removed == kept
               ? Status()
               : fail(ErrorCode::kDenied, "the bucket's --keep-removed setting has changed");
  });
  request.bucket.set_cause(Cause::kLifecycle);
  request.key = version.head.key.substr(kShardPrefixBytes);
  request.version = name_of(version.row).text();
  request.conditions.if_version = VersionId::from_bytes(version.row.version());
  // This replica's row may be old, and the source may have the version again.
  CO_TRY(VersionOrGrave now,
         co_await deps_.store.linked().find(bucket, request.key, version.row.order(), deadline));
  if (!now.version || now.version->removed_ms() != version.row.removed_ms()) co_return Status();
  CO_TRY(bool passed, co_await has_passed(version, bucket->keep_removed));
  if (!passed) co_return Status();
  auto removed = co_await deps_.store.remove(std::move(request), deadline);
  const bool stays = removed.is(ErrorCode::kDenied) || removed.is(ErrorCode::kPreconditionFailed);
  if (removed || stays || changed_nothing(removed)) co_return Status();
  co_return std::unexpected<Error>(std::move(removed).error());
}

}  // namespace covey
