#include "store/objects/object_changes.h"

#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/buckets/directory.h"
#include "store/objects/heads/heads.h"
#include "store/objects/heads/locks.h"
#include "store/objects/tables/tables.h"

namespace covey {

static DeleteResult deleted(const OpenBucket& at, const rows::HeadRow& row) {
  if (!at->has_versions()) return {};
  return {shown_id(row), row.deletion()};
}

Task<Result<DeleteResult>> ObjectChanges::remove(DeleteRequest request, TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(request.bucket), deadline));
  CO_TRY_STATUS(check_conditions_allowed(*at, request.conditions));
  rows::HeadMutation want;
  set_conditions(*want.mutable_conditions(), request.conditions);
  if (request.version) {
    CO_TRY(VersionName version,
           co_await heads_.known_version(at, request.key, std::move(*request.version), deadline));
    if (at->space.available && !version.null) {
      BucketRows::BodyOf body = [id = version.id](const BucketState&) {
        return kRemoveVersion + std::string(id.view());
      };
      CO_TRY(std::string gone, co_await rows_.mutate(at, head_key(at->space, request.key),
                                                     std::move(body), deadline));
      co_return DeleteResult{version.text(), false};
    }
    want.set_kind(rows::HeadMutation::REMOVE);
    want.set_bypass(request.bypass);
    *want.mutable_target() = to_message(version);
    CO_TRY(rows::HeadRow gone,
           co_await locks_.change(at, std::move(request.key), std::move(want), deadline));
    co_return deleted(at, gone);
  }
  const VersionId marker = runtime_.rng.id<VersionId>();
  std::string made(marker.view());
  rows::HeadRow row;
  row.set_version(made);
  row.set_deletion(true);
  row.set_owner(request.owner);
  row.set_modified_ms(runtime_.clock.wall_now().ms);
  want.set_kind(rows::HeadMutation::DELETE);
  want.set_row(row.SerializeAsString());
  std::vector<Attachment> none;
  CO_TRY(const rows::HeadRow& done,
         co_await heads_.change(at, std::move(request.key), std::move(want), std::move(made),
                                std::move(none), deadline));
  co_return deleted(at, done);
}

Task<Result<ObjectInfo>> ObjectChanges::set_tags(OpenBucket bucket, std::string key,
                                                 std::optional<std::string> version,
                                                 std::map<std::string, std::string> tags,
                                                 TimePoint deadline) {
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::TAGS);
  for (const auto& [name, value] : tags) (*want.mutable_tags())[name] = value;
  return change(std::move(bucket), std::move(key), std::move(version), std::move(want), deadline);
}

Task<Result<ObjectInfo>> ObjectChanges::set_acl(OpenBucket bucket, std::string key,
                                                std::optional<std::string> version, std::string acl,
                                                TimePoint deadline) {
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::ACL);
  want.set_acl(acl);
  return change(std::move(bucket), std::move(key), std::move(version), std::move(want), deadline);
}

Task<Result<ObjectInfo>> ObjectChanges::change(OpenBucket bucket, std::string key,
                                               std::optional<std::string> version,
                                               rows::HeadMutation want, TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(bucket), deadline));
  if (version) {
    CO_TRY(VersionName name, co_await heads_.known_version(at, key, std::move(*version), deadline));
    if (!name.null && at->space.available)
      co_return fail(
          ErrorCode::kNoSuchVersion,
          "only the current version can be modified in a bucket with 'available' consistency");
    *want.mutable_target() = to_message(name);
  }
  std::string made;
  std::vector<Attachment> none;
  CO_TRY(rows::HeadRow row, co_await heads_.change(at, key, std::move(want), std::move(made),
                                                   std::move(none), deadline));
  co_return object_info(*at, std::move(key), row);
}

}  // namespace covey
