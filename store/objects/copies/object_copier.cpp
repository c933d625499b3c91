// Copy: no data moves. The copy's manifest names the source's blocks, and a reference row at the
// source's home keeps them: it is written on a quorum, the source is looked at again, and only then
// is the copy's head accepted.
#include "store/objects/copies/object_copier.h"

#include <algorithm>

#include "base/core/limits.h"
#include "store/objects/bodies/body_writer.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/copies/block_references.h"
#include "store/objects/copies/copy_sources.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/heads.h"
#include "store/objects/heads/locks.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/refusal.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/tables/tables.h"
#include "store/objects/uploads/upload_rows.h"

namespace covey {
namespace {

// The head to copy, when the conditions on it hold.
template <class Head>
Result<Head> check_source(Result<Head> found, const Conditions& conditions) {
  Status holds;
  if (found) holds = check_read_conditions(conditions, found->row);
  if (found && holds) return found;
  Error error = found ? std::move(holds).error() : std::move(found).error();
  return std::unexpected<Error>(copy_source_error(std::move(error)));
}

constexpr int kSourceRetriesMax = 4;
// A copy goes on without the answer of a silent replica. Its next step may fail, and the two
// together must not take much longer than one step.
constexpr Duration kBlocksAskedFor = std::chrono::seconds(1);

void set_checksum(rows::HeadRow& row, const Checksum& checksum) {
  row.clear_checksum();
  if (!checksum.algorithm.empty()) *row.mutable_checksum() = to_row(checksum);
}

// Whether the source's stored bytes can be those of an object that is kept like `to`, with nothing
// but the keys of their bodies sealed anew.
bool may_share(const rows::HeadRow& source, const Encryption& to) {
  if (to.kind == Encryption::Kind::kClient && source.saved_bytes() > 0) return false;
  const Encryption from = from_message(source.encryption());
  auto is_plain = [](const Encryption& one) { return one.kind == Encryption::Kind::kNone; };
  return is_plain(from) == is_plain(to) && hides_etag(from) == hides_etag(to);
}

// A reference to the source's blocks is a register, which a site that is cut off cannot write.
bool shares_blocks(const BucketState& to, const rows::HeadRow& source,
                   const Encryption& encryption) {
  return !to.space.available && !source.inline_body() && !source.far() &&
         may_share(source, encryption);
}

// Else the source's body may have to be read.
bool keeps_checksum(const rows::HeadRow& source, const CopyRequest& request) {
  const std::string& wanted = request.checksum_algorithm;
  return !source.checksum().composite() &&
         (wanted.empty() || wanted == source.checksum().algorithm());
}

// A part that names the bytes [first, first + length) of `parts`.
rows::ManifestPart part_of_range(const std::vector<rows::ManifestPart>& parts, uint64_t first,
                                 uint64_t length) {
  std::vector<rows::Extent> extents;
  for (const rows::ManifestPart& part : parts)
    extents.insert(extents.end(), part.extents().begin(), part.extents().end());
  rows::ManifestPart range;
  range.set_size(length);
  for (rows::Extent& extent : cut_extents(extents, first, length))
    *range.add_extents() = std::move(extent);
  return range;
}

// The source's head without its body, as the request wants it.
rows::HeadRow copied_head(const rows::HeadRow& source, const CopyRequest& request) {
  rows::HeadRow row = source;
  if (!request.verbatim || !request.owner.empty())
    row.set_owner(request.owner), row.set_acl(request.acl);
  row.clear_conditional();
  row.clear_replaced();
  row.clear_lock();
  if (!request.lock.empty()) *row.mutable_lock() = to_message(request.lock);
  row.clear_order();
  row.clear_highest_order();
  row.clear_null_version();
  row.clear_null();
  row.clear_owed();
  row.clear_noncurrent_ms();
  row.clear_restored();
  row.clear_id(), row.clear_arrived_ms(), row.clear_removed_ms();
  row.clear_far(), row.clear_far_encrypted(), row.clear_old_id(), row.clear_imported();
  row.clear_tags_stamp(), row.clear_acl_stamp();
  row.clear_retentions(), row.clear_holds(), row.clear_compliance_until_ms();
  row.clear_default_retention(), row.clear_matched_rules();
  row.clear_extents();
  row.clear_chunk_offset();
  row.clear_chunk_part();
  row.clear_first_chunk();
  row.clear_cipher();
  if (request.verbatim) return row;
  row.clear_encryption();
  row.mutable_headers()->erase("x-amz-website-redirect-location");
  row.set_storage_class(request.storage_class == "STANDARD" ? "" : request.storage_class);
  if (request.replace) {
    row.clear_headers();
    row.clear_user_metadata();
    for (const auto& [name, value] : request.replace->headers)
      (*row.mutable_headers())[name] = value;
    for (const auto& [name, value] : request.replace->user_metadata)
      (*row.mutable_user_metadata())[name] = value;
  }
  if (request.replace_tags) {
    row.clear_tags();
    for (const auto& [name, value] : *request.replace_tags) (*row.mutable_tags())[name] = value;
  }
  return row;
}

}  // namespace

struct ObjectCopier::Draft {
  rows::HeadRow row;
  std::vector<Attachment> attachments;
  std::vector<rows::ManifestPart> parts;  // that it shares with the source
  QuotaShare share;
  std::string copied_version_id;
};

Task<Result<ObjectInfo>> ObjectCopier::copy(CopyRequest request, TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(request.bucket, deadline));
  CO_TRY_STATUS(check_conditions_allowed(*at, request.conditions));
  if (!request.lock.empty()) {
    CO_TRY_STATUS(co_await need_lock(rows_, at, deadline));
  }
  Encryption encryption;
  if (!request.verbatim) {
    CO_TRY(encryption,
           co_await encryption_.of_new(at, request.encryption, request.client_key, deadline));
  }
  // The source is read again after its references are written. So the first read need not cross a
  // line between sites.
  Result<Draft> draft = fail(ErrorCode::kConflict);
  std::optional<HeadAt> guess;
  if (!request.source_version)
    guess = co_await heads_.guess(request.source_bucket, request.source_key);
  // Only a quorum's row can refuse the copy. The guess and the read that replaces it are one step,
  // so that a node which is cut off says so in time.
  TimePoint found_by = deadline;
  if (guess && shares_blocks(*at, guess->row, encryption) && keeps_checksum(guess->row, request) &&
      check_read_conditions(request.source_conditions, guess->row)) {
    found_by = step(runtime_.clock, deadline);
    auto guessed = co_await draft_of(at, request, encryption, std::move(*guess), found_by);
    if (guessed) draft = std::move(guessed);
  }
  for (int tries = 0; draft.is(ErrorCode::kConflict) && tries <= kSourceRetriesMax; ++tries) {
    auto found =
        co_await heads_.find(request.source_bucket, request.source_key, request.source_version,
                             true, std::exchange(found_by, deadline));
    CO_TRY(HeadAt source, check_source(std::move(found), request.source_conditions));
    draft = co_await draft_of(at, request, encryption, std::move(source), deadline);
  }
  CO_TRY(Draft copy, std::move(draft));
  rows::ConditionsMessage conditions;
  set_conditions(conditions, request.conditions);
  at.set_cause(Cause::kCopy);
  auto written = co_await heads_.write(at, request.key, copy.row, std::move(conditions),
                                       std::move(copy.attachments), deadline);
  if (written.is(ErrorCode::kPreconditionFailed)) references_.give_back(copy.parts);
  CO_TRY_STATUS(std::move(written));
  copy.share.written();
  ObjectInfo made = object_info(*at, std::move(request.key), copy.row);
  made.copied_version_id = std::move(copy.copied_version_id);
  co_return made;
}

Task<Result<ObjectCopier::Draft>> ObjectCopier::draft_of(OpenBucket& at, const CopyRequest& request,
                                                         Encryption encryption, HeadAt source,
                                                         TimePoint deadline) {
  const Encryption from = from_message(source.row.encryption());
  if (request.verbatim) {
    encryption = from;
  } else {
    if (source.row.size() > kPutBytesMax)
      co_return fail(ErrorCode::kEntityTooLarge, "the source object is larger than 5 GiB");
    CO_TRY_STATUS(check_client_key(from, request.source_client_key));
  }
  // Without the client's key nothing can be opened, so the copy shares even an inline body.
  const bool stays_sealed = request.verbatim && from.kind == Encryption::Kind::kClient;
  std::optional<SealedBy> by;
  if (!stays_sealed) by = sealed_by(encryption, request.client_key);
  source.client_key = request.source_client_key;
  Draft draft;
  if (admission_.limited(at)) {
    CO_TRY(draft.share, co_await admission_.admit(at, request.key, source.row.size(), deadline));
  }
  std::string algorithm = request.checksum_algorithm;
  if (algorithm.empty()) algorithm = source.row.checksum().algorithm();
  VersionId version = runtime_.rng.id<VersionId>();
  rows::HeadRow& row = draft.row = copied_head(source.row, request);
  row.set_version(std::string(version.view()));
  row.set_modified_ms(runtime_.clock.wall_now().ms);
  if (by) *row.mutable_encryption() = to_message(encryption);
  draft.copied_version_id = version_id(*source.at, source.row);
  if (!stays_sealed && !shares_blocks(*at, source.row, encryption)) {
    CO_TRY(std::unique_ptr<BodySource> body,
           co_await sources_.body(source, 0, source.row.size(), std::move(algorithm)));
    CO_TRY(StoredBody stored,
           co_await bodies_.store(at, request.key, version, 0, by, *body, deadline));
    row.set_parts(0);
    // Else it keeps the source's, as a copy does that shares its blocks.
    const bool other_etag = at->space.available && source.row.parts() > 0;
    if (!request.verbatim && (other_etag || hides_etag(from) || hides_etag(encryption)))
      row.set_etag(stored.digests.etag);
    set_checksum(row, stored.digests.checksum);
    draft.attachments = name_body(std::move(stored), version, row);
  } else {
    std::vector<rows::ManifestPart>& parts = draft.parts;
    CO_TRY(parts, co_await sources_.parts(source, deadline));
    CO_TRY_STATUS(co_await data_.check_blocks(source, parts, runtime_.clock.after(kBlocksAskedFor),
                                              deadline));
    row.clear_inline_body(), row.clear_inline_tail();
    if (!request.verbatim) {
      CO_TRY(Checksum checksum, co_await sources_.checksum(source, parts, std::move(algorithm)));
      set_checksum(row, checksum);
    }
    if (by) {
      CO_TRY_STATUS(co_await encryption_.reseal(parts, source.client_key, *by, deadline));
    }
    CO_TRY_STATUS(co_await references_.add(parts, source, version, deadline));
    draft.attachments = place_parts(parts, source.row.parts() > 0, row);
  }
  co_return draft;
}

Task<Result<PartInfo>> ObjectCopier::copy_part(CopyPartRequest request, TimePoint deadline) {
  CO_TRY(UploadAt upload, co_await uploads_.find(request.to.bucket, request.to.key,
                                                 request.to.upload, true, deadline));
  const Encryption encryption = from_message(upload.row.attributes().encryption());
  CO_TRY_STATUS(of_upload(check_client_key(encryption, request.to.client_key)));
  const std::optional<SealedBy> by = sealed_by(encryption, request.to.client_key);
  std::string algorithm = upload.row.checksum_algorithm();
  if (algorithm.empty()) algorithm = kDefaultChecksum;
  for (int tries = 0;; ++tries) {
    auto found = co_await heads_.find(request.source_bucket, request.source_key,
                                      request.source_version, true, deadline);
    CO_TRY(HeadAt source, check_source(std::move(found), request.source_conditions));
    const Encryption from = from_message(source.row.encryption());
    CO_TRY_STATUS(check_client_key(from, request.source_client_key));
    source.client_key = request.source_client_key;
    uint64_t first = 0, length = source.row.size();
    if (request.range) {
      first = request.range->first.value_or(0);
      uint64_t last = request.range->last.value_or(source.row.size());
      if (first > last || last >= source.row.size()) {
        co_return fail(ErrorCode::kInvalidRange, "the range exceeds the size of the source object");
      }
      length = last - first + 1;
    }
    if (length > kPutBytesMax)
      co_return fail(ErrorCode::kEntityTooLarge, "a part must not be larger than 5 GiB");
    if (admission_.limited(upload.at)) {
      CO_TRY(QuotaShare fits,
             co_await admission_.admit(upload.at, request.to.key, length, deadline));
    }
    // A part's row has no room for such a body, which a restore may have put into a manifest.
    const bool is_large_inline = source.row.extents().empty() &&
                                 source.row.size() > kInlineBytesMax &&
                                 source.row.size() <= kCarriedBytesMax;
    const bool may_refer = !upload.at->space.available && !source.row.far() && !is_large_inline &&
                           may_share(source.row, encryption);
    rows::ManifestPart shared;
    if (may_refer) {
      CO_TRY(const std::vector<rows::ManifestPart> parts,
             co_await sources_.parts(source, deadline));
      shared = part_of_range(parts, first, length);
    }
    const VersionId version = runtime_.rng.id<VersionId>();
    // A range of hundreds of parts has more extents than a row can name, so its bytes are copied.
    if (!may_refer || shared.ByteSizeLong() > kRowBytesMax / 2) {
      CO_TRY(std::unique_ptr<BodySource> body,
             co_await sources_.body(source, first, length, algorithm));
      CO_TRY(StoredBody stored, co_await bodies_.store(upload.at, request.to.key, version,
                                                       request.to.number, by, *body, deadline));
      rows::PartRow row = part_row(request.to.number, version, std::move(stored));
      row.mutable_part()->set_modified_ms(runtime_.clock.wall_now().ms);
      CO_TRY_STATUS(co_await uploads_.write_part(upload, row, deadline));
      PartInfo made = part_info(row.part());
      made.encryption = encryption;
      co_return made;
    }
    rows::PartRow row;
    row.set_version(std::string(version.view()));
    rows::ManifestPart& part = *row.mutable_part() = std::move(shared);
    part.set_number(request.to.number);
    part.set_modified_ms(runtime_.clock.wall_now().ms);
    // They are of the part's own bytes, which are read once, locally where possible.
    CO_TRY(BodyDigests digests, co_await sources_.digests(source, first, length, algorithm));
    part.set_etag(digests.etag);
    *part.mutable_checksum() = to_row(digests.checksum);
    std::vector<rows::ManifestPart> referenced;
    referenced.push_back(part);
    CO_TRY_STATUS(co_await data_.check_blocks(source, referenced,
                                              runtime_.clock.after(kBlocksAskedFor), deadline));
    if (by) {
      CO_TRY_STATUS(co_await encryption_.reseal(referenced, source.client_key, *by, deadline));
    }
    Status there = co_await references_.add(referenced, source, version, deadline);
    if (there.is(ErrorCode::kConflict) && tries < kSourceRetriesMax) continue;
    CO_TRY_STATUS(std::move(there));
    part = referenced[0];
    CO_TRY_STATUS(co_await uploads_.write_part(upload, row, deadline));
    PartInfo made = part_info(part);
    made.encryption = encryption;
    co_return made;
  }
}

}  // namespace covey
