#include "store/objects/uploads/upload_rows.h"

#include <algorithm>

#include "proto/protocol.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/tables/tables.h"

namespace covey {

UploadInfo upload_info(const rows::UploadRow& row) {
  UploadInfo info;
  info.key = row.key();
  info.id = UploadId::from_bytes(row.id()).value_or(UploadId{});
  info.initiator = row.initiator();
  info.started = {row.started_ms()};
  info.checksum_algorithm = row.checksum_algorithm();
  info.checksum_full_object = row.checksum_full_object();
  const rows::AttributesMessage& from = row.attributes();
  info.owner = from.owner();
  info.attributes.owner = from.owner();
  if (!from.storage_class().empty()) info.attributes.storage_class = from.storage_class();
  info.storage_class = info.attributes.storage_class;
  for (const auto& [name, value] : from.headers()) info.attributes.headers.emplace(name, value);
  for (const auto& [name, value] : from.user_metadata())
    info.attributes.user_metadata.emplace(name, value);
  for (const auto& [name, value] : from.tags()) info.attributes.tags.emplace(name, value);
  info.attributes.acl = from.acl();
  if (from.has_encryption()) info.attributes.encryption = from_message(from.encryption());
  return info;
}

bool in_progress(const rows::UploadRow& row) {
  return row.state() == rows::UploadRow::OPEN || row.state() == rows::UploadRow::COMPLETING;
}

Status check_not_of_link(const rows::UploadRow& row) {
  if (row.transfer().empty()) return {};
  return fail(ErrorCode::kNoSuchUpload,
              "this multipart upload belongs to a replication link and can only be aborted");
}

PartInfo part_info(const rows::ManifestPart& part) {
  return {part.number(),        part.size(), part.etag(), from_row(part.checksum()),
          {part.modified_ms()}, {}};
}

rows::PartRow part_row(uint32_t number, VersionId version, StoredBody stored) {
  rows::PartRow row;
  row.set_version(std::string(version.view()));
  rows::ManifestPart& part = *row.mutable_part();
  part.set_number(number);
  part.set_size(stored.size);
  part.set_etag(stored.digests.etag);
  if (!stored.digests.checksum.algorithm.empty())
    *part.mutable_checksum() = to_row(stored.digests.checksum);
  row.set_crc64nvme(stored.digests.crc64nvme);
  for (rows::Extent& extent : stored.extents) *part.add_extents() = std::move(extent);
  if (stored.extents.empty() && stored.size > 0) {
    rows::Extent& extent = *part.add_extents() =
        inline_extent(std::move(stored.inline_body), stored.size, stored.compressed_bytes);
    if (stored.cipher) {
      extent.set_version(row.version());
      *extent.mutable_cipher() = std::move(*stored.cipher);
    }
  }
  return row;
}

Task<Result<UploadAt>> UploadRows::find(OpenBucket bucket, std::string key, UploadId id,
                                        bool must_be_open, TimePoint deadline) {
  UploadAt upload;
  CO_TRY(upload.at, co_await rows_.writable(std::move(bucket), deadline));
  CO_TRY(ReadResult read,
         co_await rows_.read(upload.at, upload_key(upload.at->space, key, id), false, deadline));
  if (!read.row) co_return fail(ErrorCode::kNoSuchUpload, "no such upload");
  if (!upload.row.ParseFromString(*read.row))
    co_return fail(ErrorCode::kCorrupt, "cannot decode multipart upload metadata");
  if (must_be_open && !in_progress(upload.row))
    co_return fail(ErrorCode::kNoSuchUpload,
                   "the multipart upload has already been completed or aborted");
  if (must_be_open) {
    CO_TRY_STATUS(check_not_of_link(upload.row));
  }
  co_return upload;
}

Task<Status> UploadRows::write_part(UploadAt& upload, rows::PartRow row, TimePoint deadline) {
  UploadId id = UploadId::from_bytes(upload.row.id()).value_or(UploadId{});
  RegisterKey key = part_key(upload.at->space, upload.row.key(), id, row.part().number());
  row.set_upload(upload_key(upload.at->space, upload.row.key(), id).key);
  BucketRows::BodyOf body = [row = std::move(row)](const BucketState&) {
    return encode_mutation(true, row);
  };
  CO_TRY(std::string reply,
         co_await rows_.mutate(upload.at, std::move(key), std::move(body), deadline));
  co_return Status();
}

Task<Result<std::vector<rows::PartRow>>> UploadRows::parts(OpenBucket& at, std::string key,
                                                           UploadId id, uint32_t after,
                                                           size_t limit, TimePoint deadline) {
  std::vector<rows::PartRow> rows;
  RegisterKey first = part_key(at->space, key, id, after + 1);
  RangeQuery query;
  query.table = at->space.parts();
  query.partition = first.partition;
  query.begin = first.key;
  query.end = prefix_end(std::string(id.view()));
  bool more = true;
  while (more && rows.size() < limit) {
    query.limit = std::min<size_t>(limit - rows.size(), 1000);
    CO_TRY(RangePage page, co_await rows_.range(at, query, deadline));
    for (const RangeItem& item : page.items) {
      rows::PartRow row;
      if (!row.ParseFromString(item.row))
        co_return fail(ErrorCode::kCorrupt, "cannot decode part metadata");
      rows.push_back(std::move(row));
    }
    more = page.truncated;
    query.begin = std::move(page.next);
  }
  co_return rows;
}

Task<Status> UploadRows::set(OpenBucket& at, rows::UploadRow row,
                             std::vector<rows::UploadRow::State> expect, std::string claim,
                             TimePoint deadline, std::vector<Attachment> attachments) {
  rows::UploadMutation want;
  want.set_expect_claim(std::move(claim));
  for (auto state : expect) want.add_expect(state);
  RegisterKey key =
      upload_key(at->space, row.key(), UploadId::from_bytes(row.id()).value_or(UploadId{}));
  *want.mutable_row() = std::move(row);
  // Releases without versions cannot read a hidden row. Available buckets have none, and take
  // this byte for kRemoveVersion.
  const bool hides = rows_.layout()->level >= kOrderLevel && !at->space.available;
  const char kind = hides ? kVersioned : kConditional;
  BucketRows::BodyOf body = [kind, want = std::move(want)](const BucketState&) {
    return encode_mutation(kind, want);
  };
  CO_TRY(std::string reply, co_await rows_.mutate(at, std::move(key), std::move(body),
                                                  std::move(attachments), deadline));
  co_return Status();
}

}  // namespace covey
