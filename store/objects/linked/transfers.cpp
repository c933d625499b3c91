#include "store/objects/linked/transfers.h"

#include "base/core/limits.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/linked/foreign_version.h"
#include "store/objects/linked/linked_versions.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

constexpr size_t kUploadsLookedAtMax = 1000;  // of one key
constexpr int kFinishTriesMax = 4;
constexpr Duration kTransferRenewedEvery = std::chrono::minutes(10);

std::string transfer_name(const rows::HeadRow& theirs, uint64_t piece_bytes) {
  // The name of a far version's data is drawn anew whenever the version is imported.
  std::string name = theirs.far() ? theirs.version() : theirs.id();
  Writer w(name);
  w.u64(theirs.order()), w.u64(piece_bytes);
  if (theirs.far()) w.u8(1);
  return name;
}

// A far version counts for its bucket's quota already.
bool is_of_far_version(const rows::UploadRow& upload) {
  return upload.transfer().size() > VersionId::kSize + 2 * sizeof(uint64_t);
}

// The parts of the version, with the extents of their pieces.
Result<std::vector<rows::ManifestPart>> join_pieces(const Transfers::Ending& ending,
                                                    const std::vector<rows::PartRow>& stored) {
  std::vector<rows::ManifestPart> parts = ending.parts;
  if (ending.theirs.parts() == 0 && parts.empty()) {
    parts.emplace_back().set_size(ending.theirs.size());
  } else if (parts.size() != ending.theirs.parts()) {
    return fail(ErrorCode::kInvalid,
                "the number of parts does not match the object version's metadata");
  }
  std::vector<uint64_t> sizes;
  uint64_t size = 0;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i > 0 && parts[i].number() <= parts[i - 1].number())
      return fail(ErrorCode::kInvalid, "the parts are not in ascending order");
    sizes.push_back(parts[i].size());
    size += parts[i].size();
  }
  if (size != ending.theirs.size())
    return fail(ErrorCode::kInvalid, "the total size of the parts does not match the object size");
  TRY(std::vector<Piece> pieces, cut_pieces(sizes, ending.piece_bytes));
  for (size_t i = 0; i < pieces.size(); ++i) {
    const rows::ManifestPart* piece = i < stored.size() ? &stored[i].part() : nullptr;
    if (!piece || piece->number() != i + 1 || piece->size() != pieces[i].bytes)
      return fail(ErrorCode::kInvalidPart, "a chunk of the replicated object is missing");
    parts[pieces[i].part].mutable_extents()->MergeFrom(piece->extents());
  }
  for (const rows::ManifestPart& part : parts)
    if (part.ByteSizeLong() > kKvValueBytesMax / 2)
      return fail(ErrorCode::kInvalid, "a part of the replicated object has too many chunks");
  return parts;
}

}  // namespace

Result<std::vector<Piece>> cut_pieces(const std::vector<uint64_t>& part_bytes,
                                      uint64_t piece_bytes) {
  std::vector<Piece> pieces;
  uint64_t first = 0;
  for (size_t part = 0; part < part_bytes.size(); ++part) {
    for (const uint64_t end = first + part_bytes[part]; first < end; first += pieces.back().bytes) {
      if (piece_bytes == 0 || pieces.size() == kPiecesMax)
        return fail(ErrorCode::kInvalid, "the replicated object has too many chunks");
      pieces.push_back({part, first, std::min(piece_bytes, end - first)});
    }
  }
  return pieces;
}

// Two senders may each have begun one. Both then go on with the first.
Task<Result<std::optional<UploadId>>> Transfers::look_for(OpenBucket& at, std::string key,
                                                          std::string name, TimePoint deadline) {
  const RegisterKey first = upload_key(at->space, key, UploadId{});
  RangeQuery query;
  query.table = first.table, query.partition = first.partition, query.limit = kUploadsLookedAtMax;
  query.begin = first.key;
  query.end = prefix_end(first.key.substr(0, first.key.size() - UploadId::kSize));
  CO_TRY(RangePage page, co_await rows_.range(at, std::move(query), deadline));
  for (const RangeItem& item : page.items) {
    rows::UploadRow row;
    if (row.ParseFromString(item.row) && row.transfer() == name &&
        row.state() == rows::UploadRow::OPEN)
      co_return UploadId::from_bytes(row.id());
  }
  co_return std::optional<UploadId>();
}

Task<Result<Transfers::Begun>> Transfers::begin(OpenBucket bucket, std::string key,
                                                rows::HeadRow theirs, uint64_t piece_bytes,
                                                TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(bucket), deadline));
  const std::string name = transfer_name(theirs, piece_bytes);
  CO_TRY(std::optional<UploadId> open, co_await look_for(at, key, name, deadline));
  Begun begun;
  if (open) {
    begun.id = *open;
    CO_TRY(std::vector<rows::PartRow> pieces,
           co_await uploads_.parts(at, key, *open, 0, kPiecesMax, deadline));
    for (const rows::PartRow& piece : pieces)
      begun.pieces[piece.part().number()] = piece.part().etag();
    co_return begun;
  }
  begun.id = runtime_.rng.id<UploadId>();
  rows::UploadMutation want;
  want.set_create(true);
  rows::UploadRow& row = *want.mutable_row();
  row.set_id(std::string(begun.id.view())), row.set_key(key), row.set_transfer(name);
  row.set_initiator(at->owner), row.set_started_ms(runtime_.clock.wall_now().ms);
  row.mutable_attributes()->set_owner(at->owner);
  std::string no_client;
  CO_TRY(Encryption encryption,
         co_await encryption_.of_new(at, encryption_here(*at, theirs), no_client, deadline));
  if (encryption.kind != Encryption::Kind::kNone)
    *row.mutable_attributes()->mutable_encryption() = to_message(encryption);
  BucketRows::BodyOf body = [want = std::move(want)](const BucketState&) {
    return encode_mutation(true, want);
  };
  CO_TRY(std::string reply, co_await rows_.mutate(at, upload_key(at->space, key, begun.id),
                                                  std::move(body), deadline));
  co_return begun;
}

Task<Result<UploadAt>> Transfers::find_open(OpenBucket at, std::string key, UploadId id,
                                            TimePoint deadline) {
  CO_TRY(UploadAt upload,
         co_await uploads_.find(std::move(at), std::move(key), id, false, deadline));
  if (upload.row.transfer().empty() || upload.row.state() != rows::UploadRow::OPEN)
    co_return fail(ErrorCode::kNoSuchUpload, "the transfer has already been completed or aborted");
  co_return upload;
}

Task<Result<std::string>> Transfers::put_piece(OpenBucket at, std::string key, UploadId id,
                                               uint32_t number, BodySource& body,
                                               TimePoint deadline) {
  if (number == 0 || number > kPiecesMax)
    co_return fail(ErrorCode::kInvalid, "invalid chunk number");
  CO_TRY(UploadAt upload, co_await find_open(std::move(at), key, id, deadline));
  if (admission_.limited(upload.at) && !is_of_far_version(upload.row)) {  // as a part has to
    const auto least = static_cast<uint64_t>(std::max<int64_t>(0, body.declared_bytes()));
    CO_TRY(QuotaShare fits, co_await admission_.admit(upload.at, key, least, deadline));
  }
  // A transfer expires only when its pieces stop coming. If this write fails, the next piece tries.
  const int64_t used_ms = std::max(upload.row.started_ms(), upload.row.claimed_ms());
  if (runtime_.clock.wall_now().ms - used_ms > ms_of(kTransferRenewedEvery))
    (void)co_await move(upload, rows::UploadRow::OPEN, deadline);
  const VersionId data = runtime_.rng.id<VersionId>();
  const Encryption encryption = from_message(upload.row.attributes().encryption());
  CO_TRY(StoredBody stored, co_await bodies_.store(upload.at, std::move(key), data, number,
                                                   sealed_by(encryption, {}), body, deadline));
  const rows::PartRow row = part_row(number, data, std::move(stored));
  CO_TRY_STATUS(co_await uploads_.write_part(upload, row, deadline));
  co_return row.part().etag();
}

Task<Status> Transfers::move(UploadAt& upload, rows::UploadRow::State to, TimePoint deadline) {
  std::vector<rows::UploadRow::State> from;
  from.push_back(upload.row.state());
  upload.row.set_state(to);
  const int64_t now_ms = runtime_.clock.wall_now().ms;
  if (in_progress(upload.row)) upload.row.set_claimed_ms(now_ms);
  if (!in_progress(upload.row)) upload.row.set_ended_ms(now_ms);
  std::string any;
  co_return co_await uploads_.set(upload.at, upload.row, std::move(from), any, deadline);
}

// Only the request that closes the transfer writes its head, and only once: the data of a head that
// has stood may be gone. A transfer whose outcome is unknown is left to expire.
Task<Status> Transfers::finish(OpenBucket at, Ending ending, TimePoint deadline) {
  CO_TRY(UploadAt upload, co_await find_open(std::move(at), ending.key, ending.id, deadline));
  if (upload.row.transfer() != transfer_name(ending.theirs, ending.piece_bytes))
    co_return fail(ErrorCode::kInvalid, "the transfer belongs to a different version");
  CO_TRY(std::vector<rows::PartRow> stored,
         co_await uploads_.parts(upload.at, ending.key, ending.id, 0, kPiecesMax, deadline));
  CO_TRY(std::vector<rows::ManifestPart> parts, join_pieces(ending, stored));
  QuotaShare share;
  if (admission_.limited(upload.at) && !ending.theirs.far()) {
    CO_TRY(share, co_await admission_.admit(upload.at, ending.key, ending.theirs.size(), deadline));
  }
  rows::HeadRow head = ending.theirs;
  head.clear_far();
  head.set_version(std::string(runtime_.rng.id<VersionId>().view()));
  head.clear_encryption();
  if (upload.row.attributes().has_encryption())
    *head.mutable_encryption() = upload.row.attributes().encryption();
  std::vector<Attachment> chunks = place_parts(parts, head.parts() > 0, head);
  const PartitionId partition = upload.at->space.partition(ending.key);
  const uint32_t epoch = rows_.layout_epoch();
  CO_TRY_STATUS(co_await rows_.put_chunks(upload.at, partition, chunks, deadline));
  upload.row.set_head(head.SerializeAsString());
  CO_TRY_STATUS(co_await move(upload, rows::UploadRow::COMPLETING, deadline));
  Status written;
  for (int tries = 0; tries < kFinishTriesMax; ++tries) {
    rows::ConditionsMessage no_conditions;
    std::vector<Attachment> none;
    if (ending.theirs.far()) {
      written = co_await heads_.write_fetched(upload.at, ending.key, ending.theirs, head,
                                              std::move(none), deadline);
    } else {
      written = co_await heads_.write(upload.at, ending.key, head, std::move(no_conditions),
                                      std::move(none), deadline);
    }
    if (!written.is(ErrorCode::kConflict)) break;  // that one is certainly not written
  }
  if (!written) {
    if (changed_nothing(written) || written.is(ErrorCode::kInvalid))
      (void)co_await move(upload, rows::UploadRow::ABORTED, deadline);
    co_return written;
  }
  share.written();
  if (rows_.layout_epoch() != epoch) {
    CO_TRY_STATUS(co_await rows_.put_chunks(upload.at, partition, std::move(chunks), deadline));
  }
  co_return co_await move(upload, rows::UploadRow::COMPLETED, deadline);
}

}  // namespace covey
