#include "store/objects/lifecycle/expirer.h"

#include <algorithm>
#include <utility>

#include "base/async/together.h"
#include "base/async/work_budget.h"
#include "base/core/human.h"
#include "store/objects/tables/tables.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr Duration kExpiryLook = std::chrono::minutes(1);
constexpr Duration kShortLook = std::chrono::seconds(1);
constexpr Duration kExpiryStep = std::chrono::seconds(10);  // one object, or all buckets

std::string_view rules_of(const BucketState& bucket) {
  auto stored = bucket.settings.find("lifecycle");
  return stored == bucket.settings.end() ? std::string_view() : std::string_view(stored->second);
}

bool has_rules(const BucketState& bucket) {
  const auto& rules = bucket.lifecycle.rules;
  return !bucket.deleting && !bucket.space.available &&
         std::any_of(rules.begin(), rules.end(),
                     [](const LifecycleRule& rule) { return rule.enabled; });
}

// As long as its rules are those that were judged by.
OpenBucket under_its_rules(BucketRef bucket) {
  auto same = [bucket](const BucketState& now) -> Status {
    if (rules_of(now) == rules_of(*bucket) && !now.deleting) return {};
    return fail(ErrorCode::kConflict, "the bucket's lifecycle rules have changed");
  };
  OpenBucket opened(bucket, std::move(same));
  opened.set_cause(Cause::kLifecycle);
  return opened;
}

}  // namespace

Expirer::Expirer(Runtime runtime, Kv& kv, Registers& registers, Store& store,
                 const Topology& topology, Duration day)
    : runtime_(runtime),
      kv_(kv),
      registers_(registers),
      store_(store),
      topology_(topology),
      day_(day) {}

Duration Expirer::pause() const {
  return day_ == kWholeDay ? kExpiryLook : std::clamp(day_ / 8, kShortLook, kExpiryLook);
}

Job Expirer::job() {
  Job job;
  job.name = "lifecycle";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.first_after = pause();
  job.pause = every(pause());
  job.progress = [this] {
    JobProgress progress;
    progress.doing = doing();
    return progress;
  };
  return job;
}

std::string Expirer::doing() const {
  if (!bucket_.empty()) return "bucket " + bucket_;
  if (buckets_ == 0) return "no bucket has lifecycle rules";
  std::string text = human_count(progress_.removed, "object") + " removed, " +
                     human_count(progress_.aborted, "upload") + " aborted";
  if (progress_.refused > 0) text += ", " + std::to_string(progress_.refused) + " skipped";
  return text;
}

bool Expirer::mine(PartitionId partition) const {
  for (const NodeId& node : replicas_of(topology_, partition).all)
    if (topology_.alive(node)) return node == topology_.self();
  return false;
}

Expirer::Done Expirer::done_at(const BucketState& bucket, WallTime now) const {
  const int64_t day_ms = ms_of(day_ == kWholeDay ? day_ : pause());
  return {std::hash<std::string_view>()(rules_of(bucket)), now.ms / day_ms};
}

Task<Status> Expirer::pass(Scope& scope) {
  CO_TRY(std::vector<BucketRef> buckets,
         co_await store_.buckets().all(runtime_.clock.after(kExpiryStep)));
  std::erase_if(buckets, [](const BucketRef& bucket) { return !has_rules(*bucket); });
  buckets_ = buckets.size();
  const auto before = std::exchange(done_, {});  // what is gone is forgotten
  Status worst;
  for (const BucketRef& bucket : buckets) {
    Shard at;
    at.bucket = under_its_rules(bucket);
    for (at.number = 0; at.number < bucket->space.shards; ++at.number) {
      if (scope.stop_requested()) co_return Status();
      at.partition = shard_partition(bucket->id, at.number, bucket->space.partitions);
      if (!mine(at.partition) || (behind && behind(at.partition))) continue;
      auto last = before.find({bucket->id, at.number});
      const Done done = last == before.end() ? Done() : last->second;
      Status looked = co_await look_after(scope, at, done);
      if (!looked) worst = std::move(looked);
    }
  }
  co_return worst;
}

Task<Status> Expirer::look_after(Scope& scope, Shard at, Done last) {
  Done& done = done_[{at.bucket->id, at.number}];
  done = last;
  if (last == done_at(*at.bucket, runtime_.clock.wall_now())) co_return Status();
  CO_TRY(std::vector<WallTime> clocks,
         co_await registers_.clocks(at.partition, runtime_.clock.after(kExpiryStep)));
  at.now = *std::min_element(clocks.begin(), clocks.end());
  const Done now = done_at(*at.bucket, at.now);
  if (last == now) co_return Status();
  bucket_ = at.bucket->name;
  auto due = co_await work(scope, at);
  bucket_.clear();
  if (!due) co_return std::unexpected<Error>(std::move(due).error());
  if (*due == 0 && !scope.stop_requested()) done = now;
  co_return Status();
}

// ---- a shard

Task<Result<uint64_t>> Expirer::work(Scope& scope, Shard at) {
  DueWalk walk(kv_, at.bucket.state(), {at.number, at.partition, at.now, day_});
  const uint64_t refused = progress_.refused;
  uint64_t due = 0;
  WorkBudget budget(runtime_, Work::kLifecycle, &scope, {.rest_min = kShortestRest});
  while (!walk.done() && !scope.stop_requested()) {
    CO_TRY(std::vector<DueVersion> page, co_await walk.page());
    std::vector<Task<Status>> acts;
    for (DueVersion& one : page) acts.push_back(act(at.bucket, std::move(one)));
    due += acts.size();
    CO_TRY_STATUS(co_await together(std::move(acts)));
    (void)co_await budget.rest();
  }
  progress_.seen += walk.seen();
  CO_TRY(uint64_t uploads, co_await abort_uploads(scope, at));
  co_return due - (progress_.refused - refused) + uploads;
}

// ---- one thing

// Adds to the count what was done. What changed meanwhile is no error.
template <class T>
Status Expirer::counted(const Result<T>& done, uint64_t& count) {
  if (done) {
    ++count;
    return {};
  }
  switch (done.code()) {
    case ErrorCode::kPreconditionFailed:
    case ErrorCode::kNoSuchKey:
    case ErrorCode::kNoSuchVersion:
    case ErrorCode::kNoSuchUpload:
    case ErrorCode::kConflict:
    case ErrorCode::kUnknownOutcome: return {};  // the next pass sees what became of it
    case ErrorCode::kDenied: ++progress_.refused; return {};
    default: return std::unexpected<Error>(done.error());
  }
}

Task<Status> Expirer::act(OpenBucket bucket, DueVersion due) {
  Conditions only;
  only.if_version = due.version;
  only.if_tags = std::move(due.tags);
  std::optional<std::string> version;
  if (!due.version_id.empty()) version = std::move(due.version_id);
  LifecycleDeed deed;
  deed.bucket = bucket.state(), deed.key = due.key, deed.version_id = version.value_or("");
  const TimePoint deadline = runtime_.clock.after(kExpiryStep);
  if (due.kind == LifecycleAct::Kind::kMove) {
    deed.kind = LifecycleDeed::Kind::kMoved, deed.storage_class = due.storage_class;
    rows::HeadMutation want;
    want.set_kind(rows::HeadMutation::STORAGE_CLASS);
    want.set_storage_class(due.storage_class);
    set_conditions(*want.mutable_conditions(), only);
    auto moved = co_await store_.changes().change(std::move(bucket), std::move(due.key),
                                                  std::move(version), std::move(want), deadline);
    if (moved && on_done) on_done(deed);
    co_return counted(moved, progress_.moved);
  }
  if (bucket->replicates && unsent && unsent(*bucket, due.key, due.order)) {
    ++progress_.refused;
    co_return Status();
  }
  DeleteRequest request;
  request.owner = bucket->owner;
  request.bucket = std::move(bucket);
  request.key = std::move(due.key);
  request.version = std::move(version);
  request.conditions = std::move(only);
  auto removed = co_await store_.remove(std::move(request), deadline);
  if (removed && deed.version_id.empty()) {
    deed.version_id = removed->version_id;
    if (removed->deletion) deed.kind = LifecycleDeed::Kind::kMarked;
  }
  if (removed && on_done) on_done(deed);
  co_return counted(removed, progress_.removed);
}

// ---- uploads

constexpr size_t kUploadsAtOnce = 512;

Result<std::vector<UploadInfo>> Expirer::due_uploads(const Shard& at, std::string& next,
                                                     const std::string& end) const {
  std::vector<UploadInfo> due;
  auto rows = kv_.scan(next, end);
  for (size_t n = 0; rows->valid() && n < kUploadsAtOnce; ++n, rows->next()) {
    TRY(EntryView entry, view_entry(rows->value()));
    rows::UploadRow upload;
    if (entry.tombstone) continue;
    if (!upload.ParseFromArray(entry.row.data(), static_cast<int>(entry.row.size())))
      return fail(ErrorCode::kCorrupt, "cannot decode multipart upload metadata");
    if (!upload.transfer().empty()) continue;  // a link may need days for one
    const WallTime begun{upload.started_ms()};
    auto abort = abort_of(at.bucket->lifecycle, upload.key(), begun, day_);
    if (upload.state() == rows::UploadRow::OPEN && abort && abort->at <= at.now)
      due.push_back(upload_info(upload));
  }
  TRY_STATUS(rows->status());
  next = rows->valid() ? std::string(rows->key()) : std::string();
  return due;
}

Task<Result<uint64_t>> Expirer::abort_uploads(Scope& scope, Shard at) {
  const std::string table = register_store_prefix(at.bucket->space.uploads(), at.partition);
  uint64_t found = 0;
  for (const std::string& prefix : lifecycle_prefixes(at.bucket->lifecycle, true)) {
    std::string next = table + upload_prefix(shard_prefix(at.bucket->id, at.number), prefix);
    const std::string end = prefix_end(next);
    while (!next.empty() && !scope.stop_requested()) {
      co_await kv_.load_rows(next, end, kUploadsAtOnce);
      CO_TRY(std::vector<UploadInfo> due, due_uploads(at, next, end));
      found += due.size();
      for (const UploadInfo& upload : due) {
        if (scope.stop_requested()) break;
        Status aborted = co_await store_.uploads().abort(at.bucket, upload.key, upload.id,
                                                         runtime_.clock.after(kExpiryStep));
        if (aborted && on_done)
          on_done({LifecycleDeed::Kind::kAborted, at.bucket.state(), upload.key, {}, {}});
        CO_TRY_STATUS(counted(aborted, progress_.aborted));
      }
      if (!next.empty()) co_await runtime_.loop.yield();
    }
  }
  co_return found;
}

}  // namespace covey
