// covey import minio and s3: the survey, and the start. All that can be refused is tried before a
// user is made.
#include <fmt/format.h>

#include "features/import/admin/import_api.h"
#include "features/import/source/minio_users.h"
#include "features/replication/admin/link_request.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr std::chrono::seconds kOldStoreAnswersWithin{30};
constexpr size_t kImportBucketsMax = 256, kOldBucketNameBytesMax = 255;  // of --bucket

Result<rows::ImportRow> import_of(const api::NewImport& request) {
  rows::ImportRow import;
  TRY(*import.mutable_old(), changed_old_store({}, request.remote));
  import.set_minio(request.minio);
  import.set_users(import.minio() && request.users.value_or(true));
  // It would come as the key of the root, and never expire.
  if (import.users() && !import.old().session_token().empty())
    return fail(ErrorCode::kInvalid,
                "importing MinIO's users requires the root user's key (MINIO_ROOT_USER), which has "
                "no session token. Use that key, or add --no-users --owner USER");
  import.set_no_way_back(!request.way_back.value_or(true));
  import.set_fast(request.fast);
  for (const std::string& name : request.buckets) {
    if (name.empty() || name.size() > kOldBucketNameBytesMax || name.find('/') != std::string::npos)
      return fail(ErrorCode::kInvalid,
                  "invalid value for --bucket: expected a bucket name without a path");
    if (std::count(import.buckets().begin(), import.buckets().end(), name) == 0)
      import.add_buckets(name);
    if (static_cast<size_t>(import.buckets_size()) > kImportBucketsMax)
      return fail(ErrorCode::kInvalid,
                  fmt::format("too many buckets (maximum {}); omit --bucket to import all buckets",
                              kImportBucketsMax));
  }
  return import;
}

api::ImportSurvey describe_survey(const Survey& found, std::optional<uint64_t> room_bytes) {
  api::ImportSurvey shown;
  for (const Survey::Bucket& one : found.buckets)
    shown.buckets.push_back(
        {one.name, one.versioning, one.lock, one.versions, one.bytes, one.exact, one.open_uploads});
  shown.versions = found.versions, shown.bytes = found.bytes, shown.exact = found.exact;
  shown.open_uploads = found.open_uploads;
  if (const auto& all = found.users)
    shown.users = {all->users, all->groups, all->policies, all->service_accounts, all->clashes};
  shown.notes = found.notes;
  shown.names_seconds = found.names_seconds, shown.bodies_seconds = found.bodies_seconds;
  shown.room_bytes = room_bytes;
  shown.fits = !room_bytes || found.bytes <= *room_bytes;
  return shown;
}

}  // namespace

Task<Result<std::string>> ImportApi::known_owner(rows::ImportRow import, std::string named) {
  if (!named.empty() && import.users())
    co_return fail(
        ErrorCode::kInvalid,
        "MinIO's root user is imported and will own the buckets; omit --owner or add --no-users");
  if (!named.empty()) co_return co_await sources_.names.find(std::move(named), sources_.soon());
  const std::optional<AccessKey> key = sources_.accounts.users().find(import.old().access_key());
  if (!key && !import.old().session_token().empty())
    co_return fail(ErrorCode::kInvalid,
                   "cannot create a user from temporary credentials. Specify the bucket owner with "
                   "--owner USER (`covey key create` creates a user)");
  if (!key) co_return std::string();
  if (key->secret_key == import.old().secret_key()) {
    if (import.users() && !is_from_minio(key->terms)) {
      CO_TRY_STATUS(co_await check_no_own_buckets(*key));
    }
    co_return key->user_id;
  }
  co_return fail(
      ErrorCode::kAlreadyExists,
      fmt::format(
          "access key {0} already exists in this cluster with a different secret. Delete it with "
          "`covey key delete {0}`, or specify the bucket owner with {1}--owner USER",
          key->access_key, import.users() ? "--no-users " : ""));
}

// The policies from MinIO hold in all buckets of the user who has the root's key.
Task<Status> ImportApi::check_no_own_buckets(AccessKey root) {
  CO_TRY(const std::vector<BucketRef> all, co_await sources_.buckets.all(sources_.soon()));
  for (const BucketRef& bucket : all)
    if (bucket->owner == root.user_id)
      co_return fail(
          ErrorCode::kAlreadyExists,
          fmt::format("the MinIO root key already exists in this cluster and its user owns bucket "
                      "{0}, so the imported users would gain access to that bucket. Transfer it "
                      "with `covey bucket give {0} --user USER`, or import with --no-users",
                      bucket->name));
  co_return Status();
}

Task<Result<std::string>> ImportApi::make_owner(rows::ImportRow import) {
  AccessKey key = KeyUsers::generate(import.old().access_key(), sources_.clock.wall_now());
  key.access_key = import.old().access_key(), key.secret_key = import.old().secret_key();
  const std::string id = key.user_id;
  const Status stored = co_await sources_.accounts.create_key(std::move(key), sources_.soon());
  if (stored) co_return id;
  co_return fail(stored.code(), fmt::format("cannot create a user from the source store's access "
                                            "key: {}. Specify the bucket owner with --owner USER",
                                            stored.error().message));
}

Task<Result<rows::ImportRow>> ImportApi::checked_import(const api::NewImport& request) {
  CO_TRY(rows::ImportRow import, import_of(request));
  CO_TRY_STATUS(co_await sources_.accounts.users().confirm(sources_.soon()));
  CO_TRY(const std::string id,
         co_await sources_.imports.may_start(import, sources_.clock.after(kOldStoreAnswersWithin)));
  import.set_id(id);  // the users are marked with it
  co_return import;
}

api::ImportPlan ImportApi::plan_of(const rows::ImportRow& import, const std::string& owner,
                                   bool started) const {
  const bool is_new = owner.empty();
  const std::string name = is_new ? import.old().access_key() : sources_.names.name_of(owner);
  return {import.old().address(), import.minio(), !import.no_way_back(), name, is_new, started};
}

Task<Result<api::ImportSurvey>> ImportApi::preview(api::NewImport request) {
  CO_TRY(const rows::ImportRow import, co_await checked_import(request));
  CO_TRY(const std::string owner, co_await known_owner(import, request.owner));
  CO_TRY(const Survey found,
         co_await survey(sources_.runtime, sources_.accounts, sources_.config.region, import));
  api::ImportSurvey answer = describe_survey(found, figures().room_bytes);
  answer.plan = plan_of(import, owner, false);
  co_return answer;
}

Task<Result<api::ImportPlan>> ImportApi::start(api::NewImport request) {
  CO_TRY(rows::ImportRow import, co_await checked_import(request));
  CO_TRY(std::string owner, co_await known_owner(import, request.owner));
  api::ImportPlan answer = plan_of(import, owner, true);
  const std::string id = import.id();
  Imports& imports = sources_.imports;
  if (import.users()) {
    S3Client client(sources_.runtime, remote_of(import.old()));
    MinioUsers users(sources_.runtime, client, sources_.accounts, import);
    CO_TRY(owner, co_await users.bring(MinioExpiries::Extent::kQuick));
  } else if (owner.empty()) {
    CO_TRY(owner, co_await make_owner(import));
  }
  import.set_owner(owner);
  Status started =
      co_await imports.start(std::move(import), sources_.clock.after(kOldStoreAnswersWithin));
  // Without an import nothing would keep these users in step with the old store.
  const ImportRef now = imports.current();
  const bool left_behind = !started && (!now || now->id() != id);
  if (left_behind) (void)co_await remove_minio_users(sources_.runtime, sources_.accounts, id);
  CO_TRY_STATUS(std::move(started));
  co_return answer;
}

}  // namespace covey
