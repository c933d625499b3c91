#include "store/objects/imported/imported_versions.h"

#include <fmt/core.h>

#include "base/async/jobs.h"
#include "base/core/limits.h"
#include "base/core/utf8.h"
#include "proto/sorted_bytes.h"
#include "store/objects/bodies/body_writer.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/bodies/reader_source.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/linked/foreign_version.h"
#include "store/objects/model/storage_class.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"

namespace covey {

static std::string identity_of(const OldVersion& version) {
  return fmt::format("{} {} {} {} {}", version.id, version.deletion, version.size,
                     version.modified.ms, version.etag);
}

VersionId imported_id(const OldVersion& version) {
  const std::string hash = digest(DigestKind::kSha256, identity_of(version));
  return VersionId::from_bytes(hash.substr(0, VersionId::kSize)).value_or(VersionId{});
}

std::string listing_hash(const OldVersion& version) {
  return digest(DigestKind::kXxh3, fmt::format("{}\n{}\n{}", identity_of(version),
                                               version.storage_class, version.details));
}

std::string details_hash(const rows::HeadRow& version) {
  rows::HeadRow details;
  *details.mutable_headers() = version.headers();
  *details.mutable_user_metadata() = version.user_metadata();
  *details.mutable_tags() = version.tags();
  *details.mutable_lock() = version.lock();
  return digest(DigestKind::kXxh3, sorted_bytes(details));
}

std::string tags_and_lock_hash(const rows::HeadRow& version) {
  rows::HeadRow part;
  *part.mutable_tags() = version.tags();
  *part.mutable_lock() = version.lock();
  return details_hash(part);
}

OldName old_name(const BucketState& bucket, std::string key, const rows::HeadRow& version) {
  OldName name{bucket.name, std::move(key), version.old_id(), version.etag(), version.size()};
  if (name.version.empty() && version.order() > 0) name.version = "null";
  return name;
}

Result<rows::HeadRow> imported_row(const BucketState& bucket, std::string_view key,
                                   const OldVersion& version, uint64_t order,
                                   const rows::HeadRow& described) {
  if (key.empty() || key.size() > kObjectKeyBytesMax || !is_utf8(key) ||
      key.find('\0') != std::string_view::npos)
    return fail(ErrorCode::kInvalid,
                "a key must be 1 to 1,024 bytes of UTF-8; rename the object in the source store");
  rows::HeadRow row = described;
  row.set_version(std::string(imported_id(version).view()));
  row.set_order(order), row.set_deletion(version.deletion);
  row.set_modified_ms(version.modified.ms), row.set_owner(bucket.owner);
  if (!version.deletion) row.set_size(version.size), row.set_etag(version.etag);
  if (order > 0) row.set_old_id(version.id), row.set_null_version(version.id.empty());
  if (row.storage_class().empty()) row.set_storage_class(version.storage_class);
  if (row.storage_class() == "STANDARD" || !is_storage_class(row.storage_class()))
    row.clear_storage_class();
  if (row.parts() > kPartNumberMax) row.clear_parts();
  TRY_STATUS(check_foreign_version(row));
  row.set_id(row.version());
  std::string listed = listing_hash(version);
  // The version has changed since it was listed. If it changes back, it will have the same entry
  // again, so the row must match no entry.
  if (!version.tags_and_lock.empty() && version.tags_and_lock != tags_and_lock_hash(described))
    listed.assign(listed.size(), '\0');
  row.set_imported(listed + details_hash(described));
  return row;
}

Task<Result<std::vector<rows::HeadRow>>> ImportedVersions::rows_below(OpenBucket& at,
                                                                      RegisterKey head,
                                                                      TableId table, uint64_t below,
                                                                      TimePoint deadline) {
  std::vector<rows::HeadRow> found;
  RangeQuery query;
  query.table = table, query.partition = head.partition, query.limit = kListKeysMax;
  query.begin = version_key(head.key, below - 1), query.end = versions_end(head.key);
  for (bool more = below > 0; more;) {
    CO_TRY(RangePage page, co_await rows_.range(at, query, deadline));
    for (const RangeItem& item : page.items) {
      CO_TRY(found.emplace_back(), parse_head(item.row));
    }
    if (found.size() > kOldVersionsMax)
      co_return fail(ErrorCode::kTooLarge, "the key has too many versions");
    more = page.truncated, query.begin = std::move(page.next);
  }
  co_return found;
}

Task<Result<std::vector<ListedVersion>>> ImportedVersions::of_key(OpenBucket at, std::string key,
                                                                  TimePoint deadline) {
  std::vector<ListedVersion> all;
  if (key.size() > kObjectKeyBytesMax) co_return all;
  const RegisterKey name = head_key(at->space, key);
  CO_TRY(ReadResult read, co_await rows_.read(at, name, false, deadline));
  if (!read.row) co_return all;
  CO_TRY(const rows::HeadRow head, parse_head(*read.row));
  all.push_back(listed_version(*at, key, head, true));
  CO_TRY(const std::vector<rows::HeadRow> past,
         co_await rows_below(at, name, TableId::kVersions, head.order(), deadline));
  for (const rows::HeadRow& row : past)
    if (counts(row, head)) all.push_back(listed_version(*at, key, row, false));
  co_return all;
}

Task<Result<std::vector<VersionId>>> ImportedVersions::removed_of_key(OpenBucket at,
                                                                      std::string key,
                                                                      TimePoint deadline) {
  std::vector<VersionId> ids;
  if (!at->has_versions() || key.size() > kObjectKeyBytesMax) co_return ids;
  CO_TRY(const std::vector<rows::HeadRow> graves,
         co_await rows_below(at, head_key(at->space, key), TableId::kGraves, UINT64_MAX, deadline));
  for (const rows::HeadRow& grave : graves)
    ids.push_back(VersionId::from_bytes(id_of(grave)).value_or(VersionId{}));
  co_return ids;
}

Task<Status> ImportedVersions::put(OpenBucket at, std::string key, rows::HeadRow row,
                                   std::optional<std::string> body, TimePoint deadline) {
  const VersionId data = runtime_.rng.id<VersionId>();
  row.set_version(std::string(data.view()));
  std::vector<Attachment> attachments;
  if (!row.deletion()) {
    // Under SSE-S3 the ETag is an MD5 at AWS, which encrypts every object so.
    const bool no_md5 = hides_etag(from_message(row.encryption()));
    CO_TRY(const Encryption encryption, encryption_.choose(*at, encryption_here(*at, row), ""));
    row.clear_encryption();
    if (encryption.kind != Encryption::Kind::kNone)
      *row.mutable_encryption() = to_message(encryption);
    row.set_far(!body), row.set_far_encrypted(!body && no_md5);
    if (body) {
      ReaderSource source(memory_body_reader(Blob::own(std::move(*body))), row.size(), "",
                          runtime_.cpu);
      CO_TRY(StoredBody stored,
             co_await bodies_.store(at, key, data, 0, sealed_by(encryption, {}), source, deadline));
      row.clear_parts();
      attachments = name_body(std::move(stored), data, row);
    }
  }
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::IMPORT), want.set_row(sorted_bytes(row));
  std::string not_looked_for;
  co_return co_await outcome_of(heads_.change(at, std::move(key), std::move(want), not_looked_for,
                                              std::move(attachments), deadline));
}

Task<Status> ImportedVersions::discard(OpenBucket at, std::string key, uint64_t order,
                                       std::optional<VersionId> only, TimePoint deadline) {
  rows::HeadRow place;
  place.set_order(order);
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::DISCARD), want.set_row(place.SerializeAsString());
  if (only) want.mutable_conditions()->set_if_version(std::string(only->view()));
  std::string not_looked_for;
  std::vector<Attachment> none;
  co_return co_await outcome_of(heads_.change(at, std::move(key), std::move(want), not_looked_for,
                                              std::move(none), deadline));
}

}  // namespace covey
