#include "features/import/source/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/core/human.h"
#include "base/core/limits.h"
#include "features/import/source/bucket_settings.h"
#include "features/import/source/listed_page.h"
#include "features/import/source/minio_users.h"
#include "features/import/source/old_counts.h"
#include "features/import/source/old_errors.h"
#include "features/import/source/old_stores.h"
#include "remote/plain_listing.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

// No page is begun after the first time. After the second, all that is under way is given up.
constexpr Duration kSurveyCounts = std::chrono::seconds(6);
constexpr Duration kSurveyEnds = std::chrono::seconds(10);
// The import cannot start without the users, and a small machine exports thousands slowly.
constexpr Duration kUsersExportedWithin = std::chrono::minutes(2);
constexpr size_t kBucketsSurveyedAtOnce = 4;
constexpr size_t kBucketNotesMax = 100, kBucketsNamedInNote = 3;
// Rough figures for a small cluster in a local network, with --fast.
constexpr double kNamesPerSecond = 400, kBodiesPerSecond = 100, kBodyBytesPerSecond = 50e6;
constexpr double kGentleSlowdown = 3;

std::unexpected<Error> survey_failure(const Error& error) {
  if (error.code == ErrorCode::kCancelled)
    return fail(ErrorCode::kInvalid,
                fmt::format("the source store did not respond within {}; check its address",
                            human_span(ms_of(kSurveyEnds))));
  return fail(ErrorCode::kInvalid, old_failure(error).error().message);
}

class Surveyor {
 public:
  Surveyor(Runtime runtime, Accounts& accounts, const rows::ImportRow& import)
      : runtime_(runtime),
        accounts_(accounts),
        import_(import),
        client_(runtime, remote_of(import.old())),
        users_client_(runtime, remote_of(import.old())),
        store_(old_store_maker(runtime, accounts)(import)),
        counts_until_(runtime.clock.after(kSurveyCounts)) {}

  Task<Result<Survey>> run(std::string region) {
    CO_TRY_STATUS(co_await find_buckets());
    Scope scope;
    scope.spawn(survey_users());
    scope.spawn(try_following());
    scope.spawn(read_usage());
    for (size_t i = 0; i < kBucketsSurveyedAtOnce; ++i) scope.spawn(survey_buckets());
    co_await scope.join();
    if (failure_) co_return survey_failure(*failure_);
    add_up();
    add_notes(region);
    estimate();
    co_return std::move(made_);
  }

  void interrupt() {
    client_.interrupt();
    store_->interrupt();
  }

 private:
  Task<Status> find_buckets() {
    const Result<std::vector<OldBucket>> all = co_await store_->buckets();
    if (!all) co_return survey_failure(all.error());
    for (const std::string& name : import_.buckets())
      if (std::ranges::count(*all, name, &OldBucket::name) == 0)
        co_return fail(
            ErrorCode::kInvalid,
            fmt::format("bucket {} was not found in the source store; check the name", name));
    for (const OldBucket& bucket : *all)
      if (import_.buckets().empty() || std::ranges::count(import_.buckets(), bucket.name) > 0)
        made_.buckets.emplace_back().name = bucket.name;
    co_return Status();
  }

  Task<void> survey_users() {
    if (!import_.users()) co_return;
    MinioUsers users(runtime_, users_client_, accounts_, import_);
    const TimerId late = runtime_.clock.schedule(runtime_.clock.after(kUsersExportedWithin),
                                                 [this] { users_client_.interrupt(); });
    Result<MinioUsersSurvey> found = co_await users.survey();
    runtime_.clock.cancel(late);
    if (found.is(ErrorCode::kCancelled))
      found = fail(ErrorCode::kInvalid,
                   "timed out exporting MinIO's users; try again or add --no-users");
    if (!found) {
      failure_ = found.error();
      co_return;
    }
    made_.users = Survey::Users{found->users, found->groups, found->policies,
                                found->service_accounts, std::move(found->clashes)};
    made_.notes = std::move(found->notes);
  }

  Task<void> try_following() {
    const Result<std::unique_ptr<OldChanges>> changes = co_await store_->follow();
    tells_changes_ = !changes.is(ErrorCode::kNotImplemented);
    may_drop_changes_ = changes && !(*changes)->is_reliable();
  }

  // What MinIO's scanner has counted: for buckets that are too large to list now, and as a check.
  Task<void> read_usage() {
    if (!is_minio_) {
      S3Call call;
      const Result<S3Reply> reply = co_await client_.call(std::move(call));
      is_minio_ = reply && is_from_minio(*reply);
    }
    if (!is_minio_) co_return;
    Result<nlohmann::json> usage = co_await minio_usage(client_);
    if (usage) usage_ = std::move(*usage);
  }

  // Each bucket gets its first page before any gets its second.
  Task<void> survey_buckets() {
    while (next_bucket_ < made_.buckets.size()) {
      const size_t index = next_bucket_++;
      note_failure(index, co_await begin_bucket(index));
    }
    while (!cursors_.empty() && runtime_.clock.now() < counts_until_) {
      auto [index, cursor] = *cursors_.begin();
      cursors_.erase(index);
      note_failure(index, co_await count_page(index, std::move(cursor)));
    }
  }

  void note_failure(size_t index, const Status& done) {
    if (done) return;
    if (done.is(ErrorCode::kCancelled)) {
      note(index, "The scan timed out before it was complete.");
    } else if (done.is(ErrorCode::kInvalid) || done.is(ErrorCode::kNoSuchBucket)) {
      note(index, fmt::format("Cannot be imported: {}.", done.error().message));
    } else if (!failure_) {
      failure_ = done.error();
    }
  }

  void note(size_t index, const std::string& text) {
    if (bucket_notes_.size() < kBucketNotesMax || bucket_notes_.contains(text))
      bucket_notes_[text].insert(made_.buckets[index].name);
  }

  Task<Status> begin_bucket(size_t index) {
    Survey::Bucket& bucket = made_.buckets[index];
    CO_TRY(const SettingsOfOldBucket read,
           co_await read_bucket_settings(client_, accounts_, bucket.name, import_.minio()));
    bucket.lock = read.settings.contains("object-lock");
    bucket.versioning = bucket.lock || read.settings.contains("versioning");
    for (const std::string& text : read.notes) note(index, text);
    S3Call call;
    call.bucket = bucket.name;
    call.query.emplace_back("uploads", "");
    call.query.emplace_back("encoding-type", "url");
    const Result<XmlNode> uploads =
        co_await ask_document(client_, std::move(call), "ListMultipartUploadsResult");
    // MinIO lists the uploads of all its buckets for each one.
    for (size_t i = 0; uploads && i < uploads->children.size(); ++i)
      if (const XmlNode& upload = uploads->children[i]; upload.name == "Upload")
        bucket.open_uploads += upload_ids_.emplace(upload.value("UploadId")).second;
    co_return co_await count_page(index, "");
  }

  Task<Status> count_page(size_t index, std::string cursor) {
    Survey::Bucket& bucket = made_.buckets[index];
    CO_TRY(OldPage page, co_await store_->list(bucket.name, bucket.versioning, std::move(cursor),
                                               kOldPageEntries));
    listed_keys_[index] += page.keys.size();
    for (const OldKey& key : page.keys) {
      if (!key.refused.empty())
        note(index, fmt::format("A key cannot be imported: {}.", key.refused));
      for (const OldVersion& version : key.versions) count_version(index, version);
    }
    bucket.exact = page.next.empty();
    if (!bucket.exact) cursors_[index] = std::move(page.next);
    co_return Status();
  }

  void count_version(size_t index, const OldVersion& version) {
    ++made_.buckets[index].versions;
    made_.buckets[index].bytes += version.size;
    ++listed_;
    far_ += version.size > kInlineBytesMax;
    if (version.details.ends_with(kClientKeyDetail))
      note(index,
           "Objects encrypted with a customer-provided key (SSE-C) cannot be imported and will be "
           "reported as failed.");
    const std::string& storage_class = version.storage_class;
    if (storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE") {
      note(index,
           "Archived objects must be restored in the source store before they can be imported.");
    } else if (!storage_class.empty() && !is_storage_class(storage_class)) {
      note(index, fmt::format("Storage class {} will be changed to STANDARD.", storage_class));
    }
  }

  void add_up() {
    made_.exact = true;
    for (size_t index = 0; index < made_.buckets.size(); ++index) {
      Survey::Bucket& bucket = made_.buckets[index];
      const uint64_t keys = usage_number(usage_, bucket.name, "objectsCount");
      if (!bucket.exact) {
        bucket.versions =
            std::max({bucket.versions, keys, usage_number(usage_, bucket.name, "versionsCount")});
        bucket.bytes = std::max(bucket.bytes, usage_number(usage_, bucket.name, "size"));
      } else if (keys > listed_keys_[index]) {
        note(index, fmt::format("MinIO reports {} but lists only {}. Either its listing is "
                                "incomplete or its count is out of date.",
                                human_count(keys, "key"), listed_keys_[index]));
      }
      made_.versions += bucket.versions;
      made_.bytes += bucket.bytes;
      made_.open_uploads += bucket.open_uploads;
      made_.exact &= bucket.exact;
    }
  }

  void add_notes(const std::string& region) {
    std::vector<std::string>& notes = made_.notes;
    for (const auto& [text, buckets] : bucket_notes_) {
      std::string names;
      size_t named = 0;
      for (auto it = buckets.begin(); it != buckets.end() && named < kBucketsNamedInNote; ++it)
        names += (named++ > 0 ? ", " : "") + *it;
      if (named < buckets.size()) names += fmt::format(" and {} more", buckets.size() - named);
      notes.push_back(fmt::format("Bucket{} {}: {}", named > 1 ? "s" : "", names, text));
    }
    const std::string there = import_.old().region().empty() ? "us-east-1" : import_.old().region();
    if (there != region)
      notes.push_back(
          fmt::format("This cluster's region is {}, but the source store's is {}. After the "
                      "switch, applications must sign requests for {}.",
                      region, there, region));
    if (!tells_changes_)
      notes.emplace_back(
          "The source store does not provide change events, so the switch pauses writes while the "
          "store is listed again. A listing does not reveal changes that affect only tags or "
          "locks.");
    if (may_drop_changes_)
      notes.emplace_back(
          "This MinIO deployment has several servers or does not report how many. It may drop "
          "change events, so the switch pauses writes while the store is listed again.");
    if (is_minio_)
      notes.emplace_back(
          "MinIO does not list an object such as report/page1 while the key report exists, even as "
          "a deleted key with versions. Such objects are not imported. To find them, see \"Hidden "
          "objects\" in docs/guide/migration.md.");
    if (made_.open_uploads > 0)
      notes.push_back(
          fmt::format("Multipart uploads that are incomplete at the switch are not imported. The "
                      "source store currently has {}.",
                      made_.open_uploads));
  }

  void estimate() {
    const rows::LinkRow& old = import_.old();
    constexpr uint32_t kDay = 24 * 60;
    const uint32_t minutes = (old.until_minute() + kDay - old.from_minute()) % kDay;
    const double of_hours = minutes == 0 ? 1 : double(kDay) / minutes;
    const double of_rests = import_.fast() ? 1 : kGentleSlowdown;
    const auto versions = double(made_.versions), bytes = double(made_.bytes);
    const double far = listed_ == 0 ? versions : versions * double(far_) / double(listed_);
    double bodies = of_rests * (far / kBodiesPerSecond + bytes / kBodyBytesPerSecond);
    if (old.bytes_per_second() > 0)
      bodies = std::max(bodies, bytes / double(old.bytes_per_second()));
    made_.names_seconds = uint64_t(of_hours * of_rests * versions / kNamesPerSecond) + 1;
    made_.bodies_seconds = uint64_t(of_hours * bodies) + 1;
  }

  Runtime runtime_;
  Accounts& accounts_;
  const rows::ImportRow& import_;
  S3Client client_, users_client_;
  const std::unique_ptr<OldStore> store_;
  const TimePoint counts_until_;

  Survey made_;
  std::optional<Error> failure_;
  size_t next_bucket_ = 0;
  std::map<size_t, std::string> cursors_;  // of the buckets that have more pages
  std::map<std::string, std::set<std::string>> bucket_notes_;  // the buckets of each note
  std::map<size_t, uint64_t> listed_keys_;                     // by bucket
  std::set<std::string> upload_ids_;
  nlohmann::json usage_;
  uint64_t listed_ = 0, far_ = 0;  // versions; those whose bodies do not come with the names
  bool is_minio_ = import_.minio(), tells_changes_ = false, may_drop_changes_ = false;
};

}  // namespace

Task<Result<Survey>> survey(Runtime runtime, Accounts& accounts, std::string region,
                            rows::ImportRow import) {
  Surveyor surveyor(runtime, accounts, import);
  bool is_over = false;
  const auto timer = runtime.clock.schedule(runtime.clock.after(kSurveyEnds), [&] {
    is_over = true;
    surveyor.interrupt();
  });
  Result<Survey> made = co_await surveyor.run(std::move(region));
  if (!is_over) runtime.clock.cancel(timer);
  co_await runtime.loop.yield();  // a client may still be inside its interrupt()
  co_return made;
}

}  // namespace covey
