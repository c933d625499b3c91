#include "features/import/source/old_stores.h"

#include <algorithm>

#include "features/import/source/bucket_settings.h"
#include "features/import/source/minio_users.h"
#include "features/import/source/old_changes.h"
#include "features/import/source/old_counts.h"
#include "features/import/source/old_errors.h"
#include "features/import/source/old_listing.h"
#include "features/import/source/old_reads.h"
#include "remote/plain_listing.h"

namespace covey {
namespace {

// A large folder takes a store long to list. A MinIO that is followed sends a line each second.
constexpr Duration kListingStall = std::chrono::seconds(60);
constexpr Duration kReadingStall = std::chrono::seconds(20);
constexpr Duration kFollowingStall = std::chrono::seconds(10);
constexpr size_t kBucketPagesMax = 100;

S3Remote old_remote(const rows::ImportRow& import, Duration stall) {
  S3Remote remote = remote_of(import.old());
  remote.stall = stall;
  return remote;
}

class S3OldStore final : public OldStore {
 public:
  S3OldStore(Runtime runtime, Accounts& accounts, rows::ImportRow import)
      : accounts_(accounts),
        import_(std::move(import)),
        client_(runtime, old_remote(import_, kListingStall)),
        reader_(runtime, old_remote(import_, kReadingStall)),
        listener_(runtime, old_remote(import_, kFollowingStall)),
        reads_(reader_, import_.minio()),
        users_(runtime, client_, accounts, import_) {}

  // A key may read buckets that it does not own, or may not list them. So those that the import
  // names are looked for one by one.
  Task<Result<std::vector<OldBucket>>> buckets() override {
    Result<std::vector<OldBucket>> all = co_await own_buckets();
    if (all.is(ErrorCode::kInvalid) && !import_.buckets().empty()) all = std::vector<OldBucket>();
    if (all.is(ErrorCode::kInvalid)) co_return fail(ErrorCode::kDenied, all.error().message);
    if (!all) co_return all;
    for (const std::string& name : import_.buckets()) {
      if (std::ranges::count(*all, name, &OldBucket::name) > 0) continue;
      const Result<OldKey> any = co_await look_up(name, false, "any");
      if (any.is(ErrorCode::kNoSuchBucket)) continue;
      // A bucket that is left out counts as deleted.
      if (any.is(ErrorCode::kInvalid)) co_return fail(ErrorCode::kDenied, any.error().message);
      if (!any) co_return std::unexpected(any.error());
      all->emplace_back().name = name;
      all->back().created.ms = import_.created_ms();
    }
    std::ranges::sort(*all, {}, &OldBucket::name);
    co_return all;
  }

  Task<Result<OldSettings>> settings(std::string bucket) override {
    Result<SettingsOfOldBucket> read =
        co_await read_bucket_settings(client_, accounts_, std::move(bucket), import_.minio());
    if (read) co_return std::move(read->settings);
    const bool is_of_bucket = read.is(ErrorCode::kInvalid) || read.is(ErrorCode::kNoSuchBucket);
    if (is_of_bucket && refusal_of(read.error()).status == 0)
      co_return std::unexpected(read.error());
    co_return old_failure(read.error());
  }

  Task<Status> bring_users() override {
    CO_TRY_STATUS(co_await users_.bring(MinioExpiries::Extent::kAll));
    co_return Status();
  }

  Task<Result<OldPage>> list(std::string bucket, bool versions, std::string cursor,
                             size_t entries) override {
    OldListing listing(client_, import_.minio(), std::move(bucket), versions);
    co_return co_await listing.page(std::move(cursor), entries);
  }

  Task<Result<OldCount>> count(std::string bucket) override {
    return count_old_bucket(client_, import_.minio(), std::move(bucket));
  }

  Task<Result<OldKey>> look_up(std::string bucket, bool versions, std::string key) override {
    OldListing listing(client_, import_.minio(), std::move(bucket), versions);
    co_return co_await listing.look_up(std::move(key));
  }

  Task<Result<OldObject>> describe(OldName name, bool with_body) override {
    return reads_.describe(std::move(name), with_body);
  }

  Task<Result<std::unique_ptr<BodyReader>>> open(OldName name, uint64_t first,
                                                 uint64_t length) override {
    return reads_.open(std::move(name), first, length);
  }

  Task<Result<std::vector<uint64_t>>> part_sizes(OldName name, uint32_t parts) override {
    return reads_.part_sizes(std::move(name), parts);
  }

  Task<Result<std::unique_ptr<OldChanges>>> follow() override {
    if (!import_.minio())
      co_return fail(ErrorCode::kNotImplemented, "change events are available only from MinIO");
    std::set<std::string> named(import_.buckets().begin(), import_.buckets().end());
    co_return co_await listen_to_minio(listener_, std::move(named));
  }

  void interrupt() override {
    for (S3Client* client : {&client_, &reader_, &listener_}) client->interrupt();
  }

 private:
  Task<Result<std::vector<OldBucket>>> own_buckets() {
    std::vector<OldBucket> all;
    std::string token;
    for (size_t page = 0; page < kBucketPagesMax; ++page) {
      S3Call call;
      if (!token.empty()) call.query.emplace_back("continuation-token", token);
      const Result<XmlNode> list =
          co_await ask_document(client_, std::move(call), "ListAllMyBucketsResult");
      if (!list) co_return old_failure(list.error());
      const XmlNode* buckets = list->child("Buckets");
      for (size_t i = 0; buckets && i < buckets->children.size(); ++i) {
        const XmlNode& bucket = buckets->children[i];
        all.emplace_back().name = bucket.value("Name");
        all.back().created =
            parse_exact_date(bucket.value("CreationDate")).value_or(WallTime{import_.created_ms()});
      }
      token = list->value("ContinuationToken");
      if (token.empty()) co_return all;
    }
    co_return fail(ErrorCode::kUnavailable, "the source store's bucket listing has too many pages");
  }

  Accounts& accounts_;
  const rows::ImportRow import_;
  S3Client client_, reader_, listener_;
  OldReads reads_;
  MinioUsers users_;
};

}  // namespace

OldStoreMaker old_store_maker(Runtime runtime, Accounts& accounts) {
  return [runtime, &accounts](const rows::ImportRow& import) -> std::unique_ptr<OldStore> {
    return std::make_unique<S3OldStore>(runtime, accounts, import);
  };
}

}  // namespace covey
