#include "store/objects/rewrapper.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/together.h"
#include "base/async/work_budget.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "proto/protocol.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr char kRewrapTable[] = "rewrap";
constexpr char kWishRow = 'w', kProgressRow = 'p';  // and the key's name
constexpr size_t kWishBytes = 8;

constexpr Duration kRewrapLook = std::chrono::seconds(2);
constexpr Duration kRewrapStep = std::chrono::seconds(10);  // one object, or a page of them
constexpr Duration kSaveEvery = std::chrono::seconds(5);
// By then every node has heard of the key's new version, and what was sealed by the old one has
// been written or given up.
constexpr Duration kSettle = std::chrono::seconds(15);
constexpr size_t kPage = 1000;
constexpr size_t kAtOnce = 32;
constexpr int kWhyMax = 10;
constexpr size_t kWhyBytesMax = 400;

std::string row_key(char kind, std::string_view name) { return kind + std::string(name); }

// What says that the object is another one now, or none.
bool changed_meanwhile(ErrorCode code) {
  switch (code) {
    case ErrorCode::kPreconditionFailed:
    case ErrorCode::kNoSuchBucket:
    case ErrorCode::kNoSuchKey:
    case ErrorCode::kNoSuchVersion:
    case ErrorCode::kDeleteMarker:
    case ErrorCode::kConflict:
    case ErrorCode::kUnknownOutcome: return true;
    default: return false;
  }
}

// What another try will not mend.
bool for_good(const Error& error) {
  if (error.detail == "KMS.DisabledException") return false;
  const ErrorCode code = error.code;
  return code == ErrorCode::kCorrupt || code == ErrorCode::kDenied || code == ErrorCode::kInvalid ||
         code == ErrorCode::kNotImplemented || code == ErrorCode::kTooLarge;
}

}  // namespace

// One key's objects.
struct Rewrapper::Walk {
  std::string name;
  rows::RewrapRow row;
  TimePoint save_at;

  bool needs(const EncryptionKeys& keys, const ListedVersion& one) const {
    if (one.sealed_by != name) return false;
    return one.sealed_by_version.empty() || !keys.table().is_newest(one.sealed_by_version);
  }
  void leave(const std::string& what, const std::string& why) {
    row.set_left(row.left() + 1);
    if (row.why_size() < kWhyMax) row.add_why((what + ": " + why).substr(0, kWhyBytesMax));
  }
  // From the first bucket on.
  void begin() {
    row.clear_bucket(), row.clear_key(), row.clear_version();
    row.clear_moved(), row.clear_left(), row.clear_why();
  }
};

Rewrapper::Rewrapper(Runtime runtime, Store& store, EncryptionKeys& keys, ControlTables& tables,
                     const Topology& topology)
    : runtime_(runtime), store_(store), keys_(keys), tables_(tables), topology_(topology) {}

Task<Status> Rewrapper::ask(std::string name, TimePoint deadline) {
  if (topology_.layout()->level < kRewrapLevel)
    co_return fail(ErrorCode::kNotImplemented,
                   "some nodes are running a release that does not support --rewrap; try again 10 "
                   "minutes after the last node has been upgraded");
  rows::RewrapRow row;
  const NodeId wish = runtime_.rng.id<NodeId>();
  row.set_wish(std::string(wish.view().substr(0, kWishBytes)));
  std::string key = row_key(kWishRow, name);
  co_return co_await tables_.put(kRewrapTable, std::move(key), row.SerializeAsString(), deadline);
}

rows::RewrapRow Rewrapper::row_of(std::string_view name) const {
  rows::RewrapRow wish, row;
  const auto wished = tables_.get(kRewrapTable, row_key(kWishRow, name));
  if (!wished || !wish.ParseFromString(*wished)) return {};
  const auto known = tables_.get(kRewrapTable, row_key(kProgressRow, name));
  if (known && row.ParseFromString(*known) && row.wish() == wish.wish()) return row;
  return wish;
}

std::vector<std::string> Rewrapper::wished() const {
  std::vector<std::string> names;
  for (const auto& [key, value] : tables_.list(kRewrapTable)) {
    if (key.empty() || key[0] != kWishRow) continue;
    std::string name = key.substr(1);
    if (row_of(name).ended_ms() == 0) names.push_back(std::move(name));
  }
  return names;
}

std::optional<Rewrapper::Progress> Rewrapper::progress(std::string_view name) const {
  const rows::RewrapRow row = row_of(name);
  if (row.wish().empty()) return std::nullopt;
  Progress progress;
  progress.running = row.ended_ms() == 0;
  progress.done = row.done(), progress.left = row.left();
  progress.why.assign(row.why().begin(), row.why().end());
  progress.bucket = row.bucket().substr(0, row.bucket().find('\0'));
  progress.ended = {row.ended_ms()};
  progress.unused_since =
      !progress.running && row.left() == 0 && row.under() == keys_.table().newest(name);
  return progress;
}

std::string Rewrapper::doing() const {
  std::string text;
  for (const std::string& name : wished()) {
    const auto now = progress(name);
    if (!now) continue;
    text += fmt::format("{}{}: {} rewrapped", text.empty() ? "" : "; ", name,
                        human_count(now->done, "object"));
    if (!now->bucket.empty()) text += ", currently processing bucket " + now->bucket;
  }
  return text;
}

Job Rewrapper::job() {
  Job job;
  job.name = "rewrap";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.due = [this] { return !wished().empty() && is_first_live_member(topology_); };
  job.pause = every(kRewrapLook);
  job.progress = [this] {
    JobProgress progress;
    progress.doing = doing();
    return progress;
  };
  return job;
}

Task<Status> Rewrapper::pass(Scope& scope) {
  const std::vector<std::string> names = wished();
  Status worst;
  for (const std::string& name : names) {
    if (scope.stop_requested() || !is_first_live_member(topology_)) break;
    Status done = co_await work(scope, name);
    if (!done && !done.is(ErrorCode::kConflict)) worst = std::move(done);
  }
  co_return worst;
}

// Errors: kConflict (it was asked for anew).
Task<Status> Rewrapper::save(const Walk& walk) {
  if (row_of(walk.name).wish() != walk.row.wish())
    co_return fail(ErrorCode::kConflict, "the key was rotated again; restarting the rewrap");
  std::string key = row_key(kProgressRow, walk.name);
  co_return co_await tables_.put(kRewrapTable, std::move(key), walk.row.SerializeAsString(),
                                 runtime_.clock.after(kRewrapStep));
}

Task<Status> Rewrapper::work(Scope& scope, std::string name) {
  Status usable = co_await keys_.ready(name, runtime_.clock.after(kRewrapStep));
  if (!usable && usable.error().detail == "KMS.NotFoundException") {  // deleted, and its objects
    std::string key = row_key(kWishRow, name);
    co_return co_await tables_.remove(kRewrapTable, std::move(key),
                                      runtime_.clock.after(kRewrapStep));
  }
  CO_TRY_STATUS(std::move(usable));
  Walk walk{name, row_of(name), runtime_.clock.after(kSaveEvery)};
  std::string under;
  TimePoint settled = runtime_.clock.now();
  bool last = false;
  while (!last) {
    if (under != keys_.table().newest(name)) {
      under = keys_.table().newest(name);
      settled = runtime_.clock.after(kSettle);
    }
    const bool may_end = walk.row.bucket().empty() && runtime_.clock.now() >= settled;
    Status walked = co_await walk_all(scope, walk);
    if (!walked || scope.stop_requested()) {
      Status saved = co_await save(walk);
      co_return walked ? saved : walked;
    }
    last = may_end && !walk.row.moved() && under == keys_.table().newest(name);
    if (last) {
      walk.row.set_under(under);
      walk.row.set_ended_ms(std::max<int64_t>(1, runtime_.clock.wall_now().ms));
      walk.row.clear_bucket();
    } else {
      walk.begin();
    }
    CO_TRY_STATUS(co_await save(walk));
    const TimePoint now = runtime_.clock.now();
    if (!last && now < settled) (void)co_await scope.sleep(runtime_.clock, settled - now);
  }
  log_info("rewrapped {} with the newest version of encryption key {}; {} left on older versions{}",
           human_count(walk.row.done(), "object"), name, walk.row.left(),
           walk.row.left() > 0 ? " (see `covey kms list` for the reason)" : "");
  co_return Status();
}

Task<Status> Rewrapper::walk_all(Scope& scope, Walk& walk) {
  CO_TRY(std::vector<BucketRef> buckets,
         co_await store_.buckets().all(runtime_.clock.after(kRewrapStep)));
  for (const BucketRef& bucket : buckets) {
    if (scope.stop_requested()) break;
    if (bucket->name < walk.row.bucket() || bucket->deleting) continue;
    if (bucket->name != walk.row.bucket()) {
      walk.row.set_bucket(bucket->name);
      walk.row.clear_key(), walk.row.clear_version();
    }
    Status walked = co_await walk_bucket(scope, walk, bucket);
    if (!walked && !walked.is(ErrorCode::kNoSuchBucket)) co_return walked;
    if (scope.stop_requested()) break;
    walk.row.set_bucket(bucket->name + '\0');  // the next one
    walk.row.clear_key(), walk.row.clear_version();
  }
  co_return Status();
}

Task<Status> Rewrapper::walk_bucket(Scope& scope, Walk& walk, BucketRef bucket) {
  if (walk.row.key().empty()) {  // first: what is completed meanwhile is listed behind it
    CO_TRY_STATUS(co_await count_uploads(walk, bucket));
  }
  WorkBudget budget(runtime_, Work::kRewrap, &scope, {.rest_min = kShortestRest});
  for (bool more = true; more && !scope.stop_requested();) {
    ListVersionsRequest request;
    request.bucket = OpenBucket(bucket);
    request.key_marker = walk.row.key(), request.version_marker = walk.row.version();
    request.limit = kPage;
    CO_TRY(ListVersionsResult page,
           co_await store_.list_versions(std::move(request), runtime_.clock.after(kRewrapStep)));
    CO_TRY_STATUS(co_await rewrap_page(walk, bucket, page));
    more = page.truncated;
    walk.row.set_key(std::move(page.next_key));
    walk.row.set_version(std::move(page.next_version));
    if (runtime_.clock.now() >= walk.save_at) {
      CO_TRY_STATUS(co_await save(walk));
      walk.save_at = runtime_.clock.after(kSaveEvery);
    }
    (void)co_await budget.rest();
  }
  co_return Status();
}

Task<Status> Rewrapper::rewrap_page(Walk& walk, BucketRef bucket, const ListVersionsResult& page) {
  std::vector<const ListedVersion*> due;
  for (const ListedVersion& one : page.versions)
    if (walk.needs(keys_, one)) due.push_back(&one);
  auto rewrap = [&](size_t i) { return rewrap_one(walk, bucket, *due[i]); };
  co_return co_await for_each_at_once(runtime_.loop, due.size(), kAtOnce, rewrap);
}

// Errors: those that another try may mend.
Task<Status> Rewrapper::rewrap_one(Walk& walk, BucketRef bucket, ListedVersion version) {
  const std::string key = version.object.key;
  auto done = co_await store_.rewrapper().rewrap(
      OpenBucket(bucket), key, std::move(version.version_id), runtime_.clock.after(kRewrapStep));
  if (done) {
    if (*done) walk.row.set_done(walk.row.done() + 1), walk.row.set_moved(true);
    co_return Status();
  }
  if (changed_meanwhile(done.code())) {
    walk.row.set_moved(true);  // the next pass looks again
    co_return Status();
  }
  if (!for_good(done.error())) co_return std::unexpected<Error>(std::move(done).error());
  walk.leave(bucket->name + "/" + key, done.error().message);
  co_return Status();
}

// Parts that came before the key was rotated are under an older version, and so is what they
// become.
Task<Status> Rewrapper::count_uploads(Walk& walk, BucketRef bucket) {
  WallTime rotated;
  for (const EncryptionKeys::Shown& key : keys_.list())
    if (key.name == walk.name) rotated = key.rotated;
  ListUploadsRequest request;
  request.bucket = OpenBucket(bucket);
  for (bool more = true; more;) {
    ListUploadsRequest sent = request;
    CO_TRY(ListUploadsResult page,
           co_await store_.uploads().list(std::move(sent), runtime_.clock.after(kRewrapStep)));
    for (const UploadInfo& upload : page.uploads)
      if (key_of(upload.attributes.encryption) == walk.name && upload.started.ms <= rotated.ms)
        walk.leave(bucket->name + "/" + upload.key,
                   "incomplete multipart upload; complete or abort it, then rotate the key again");
    more = page.truncated;
    request.key_marker = std::move(page.next_key);
    request.upload_marker = std::move(page.next_upload);
  }
  co_return Status();
}

}  // namespace covey
