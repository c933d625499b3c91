#include "features/import/admin/folder_api.h"

#include <fmt/format.h>

#include <set>

#include "report/json.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/new_bucket.h"
#include "store/iam/session.h"

namespace covey {
namespace {

constexpr int64_t kFolderSessionSeconds = 3600;  // the command asks for the next one in time

std::string folder_policy(const std::string& bucket) {
  const std::string arn = "arn:aws:s3:::" + bucket;
  const Json statement{
      {"Effect", "Allow"},
      {"Action",
       Json::array({"s3:ListBucket", "s3:GetObject", "s3:PutObject", "s3:AbortMultipartUpload",
                    "s3:ListBucketMultipartUploads", "s3:ListMultipartUploadParts"})},
      {"Resource", Json::array({arn, arn + "/*"})}};
  return dump({{"Version", "2012-10-17"}, {"Statement", Json::array({statement})}});
}

}  // namespace

FolderApi::FolderApi(AdminRegistry& admin, const AdminCore& sources) : sources_(sources) {
  admin.on(api::kCreateFolderSession, &FolderApi::admit, this);
}

// A session rests on a key of its user.
Result<AccessKey> FolderApi::key_of(const std::string& user) const {
  for (const AccessKey& key : sources_.accounts.users().list())
    if (key.user_id == user) return key;
  return fail(ErrorCode::kInvalid, fmt::format("the bucket owner {0} has no access key; create one "
                                               "with `covey key create --name {0} --user {0}`",
                                               sources_.names.name_of(user)));
}

Task<Result<BucketRef>> FolderApi::make_bucket(std::string name, std::string owner) {
  if (owner.empty()) {
    std::set<std::string> ids;
    for (const AccessKey& key : sources_.accounts.users().list()) ids.insert(key.user_id);
    if (ids.size() != 1)
      co_return fail(
          ErrorCode::kInvalid,
          ids.empty()
              ? "a new bucket requires an owner; create a user with `covey key create --name NAME`"
              : "specify the owner of the new bucket with --owner USER; see `covey user list`");
    owner = *ids.begin();
  }
  CO_TRY_STATUS(key_of(owner));
  NewBucket wanted;
  wanted.name = std::move(name), wanted.owner = std::move(owner),
  wanted.region = sources_.config.region;
  if (sources_.config.new_buckets == "closed") close_settings(wanted.settings);
  co_return co_await sources_.buckets.create(std::move(wanted), sources_.soon());
}

Task<Result<api::FolderSession>> FolderApi::admit(api::FolderRequest request) {
  const Clock& clock = sources_.clock;
  const std::string& name = request.bucket;
  if (!valid_bucket_name(name))
    co_return fail(ErrorCode::kInvalid,
                   "invalid value for --bucket: expected 3 to 63 characters from a-z, 0-9, '.' and "
                   "'-'; use --prefix for a path within the bucket");
  CO_TRY_STATUS(co_await sources_.accounts.users().confirm(sources_.soon()));
  std::string owner;
  if (!request.owner.empty()) {
    CO_TRY(owner, co_await sources_.names.find(request.owner, sources_.soon()));
  }
  auto found = co_await sources_.buckets.find(name, sources_.soon(), Freshness::kNow);
  const bool makes = found.is(ErrorCode::kNoSuchBucket) && request.make;
  if (makes) found = co_await make_bucket(name, owner);
  CO_TRY(const BucketRef bucket, std::move(found));
  if (!owner.empty() && owner != bucket->owner)
    co_return fail(
        ErrorCode::kInvalid,
        fmt::format("bucket {} is owned by {}; omit --owner or choose a different bucket name",
                    name, sources_.names.name_of(bucket->owner)));
  CO_TRY(const AccessKey key, key_of(bucket->owner));
  CO_TRY(const SessionKey sealer,
         co_await sources_.accounts.session_keys().to_seal(sources_.soon()));
  Session session;
  session.principal = key.user_id, session.made_with = key.access_key;
  session.secret_version = key.secret_version;
  session.issued = clock.wall_now();
  session.ends = {session.issued.ms + kFolderSessionSeconds * 1000};
  session.policy = folder_policy(name);
  const SessionCredentials made = seal_session(session, sealer);
  const api::FolderBucket target{name, makes, key.display_name};
  co_return api::FolderSession{target,     made.access_key,       made.secret_key,
                               made.token, kFolderSessionSeconds, true};
}

}  // namespace covey
