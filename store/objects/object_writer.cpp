// PUT: the body first, in blocks on the replicas of its key's partition; then the head, in one
// register write. Nothing is locked while a body arrives. If a PUT fails after its body was stored,
// the body is an orphan that store/sync/orphans.h finds.
#include "store/objects/object_writer.h"

#include "base/async/cohort.h"
#include "store/objects/bodies/body_writer.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/buckets/directory.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/heads.h"
#include "store/objects/heads/locks.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

void set_attributes(rows::HeadRow& row, const ObjectAttributes& attributes) {
  row.set_owner(attributes.owner);
  if (attributes.storage_class != "STANDARD") row.set_storage_class(attributes.storage_class);
  for (const auto& [name, value] : attributes.headers) (*row.mutable_headers())[name] = value;
  for (const auto& [name, value] : attributes.user_metadata)
    (*row.mutable_user_metadata())[name] = value;
  for (const auto& [name, value] : attributes.tags) (*row.mutable_tags())[name] = value;
  row.set_acl(attributes.acl);
  if (!attributes.lock.empty()) *row.mutable_lock() = to_message(attributes.lock);
}

}  // namespace

Task<Result<ObjectInfo>> ObjectWriter::put(PutRequest request, BodySource& body,
                                           TimePoint deadline) {
  co_await next_stage();
  CO_TRY(OpenBucket at, co_await rows_.writable(request.bucket, deadline));
  CO_TRY_STATUS(check_conditions_allowed(*at, request.conditions));
  if (!request.attributes.lock.empty()) {
    CO_TRY_STATUS(co_await need_lock(rows_, at, deadline));
  }
  QuotaShare share;
  const int64_t declared = body.declared_bytes();
  if (declared >= 0 && admission_.limited(at)) {
    CO_TRY(share,
           co_await admission_.admit(at, request.key, static_cast<uint64_t>(declared), deadline));
  }
  VersionId version = runtime_.rng.id<VersionId>();
  CO_TRY(Encryption encryption,
         encryption_.choose(*at, request.attributes.encryption, request.client_key));
  std::optional<NodeId> holder;
  if (const SiteShortcuts* shortcuts = rows_.of(at).shortcuts())
    holder = shortcuts->holder(at->space.partition(request.key));
  CO_TRY(auto&& stored, co_await bodies_.store(at, request.key, version, 0,
                                               sealed_by(encryption, request.client_key), body,
                                               deadline, holder, true));
  const std::shared_ptr<PendingBlock> pending = std::move(stored.pending);
  if (declared < 0 && admission_.limited(at)) {
    CO_TRY(share, co_await admission_.admit(at, request.key, stored.size, deadline));
  }
  co_await next_stage();
  rows::HeadRow row;
  row.set_version(std::string(version.view()));
  row.set_size(stored.size);
  row.set_etag(stored.digests.etag);
  row.set_modified_ms(runtime_.clock.wall_now().ms);
  set_attributes(row, request.attributes);
  if (encryption.kind != Encryption::Kind::kNone)
    *row.mutable_encryption() = to_message(encryption);
  if (!stored.digests.checksum.algorithm.empty())
    *row.mutable_checksum() = to_row(stored.digests.checksum);
  std::vector<Attachment> attachments = name_body(std::move(stored), version, row);
  rows::ConditionsMessage conditions;
  set_conditions(conditions, request.conditions);
  CO_TRY_STATUS(co_await heads_.write(at, request.key, row, std::move(conditions),
                                      std::move(attachments), deadline, pending.get()));
  share.written();
  co_return object_info(*at, std::move(request.key), row);
}

}  // namespace covey
