// CompleteMultipartUpload: open -> completing (the head to be, durable manifest) -> head written ->
// completed. Whoever finds an upload 'completing' claims it and finishes it: the head is written at
// most once, because the row remembers what the key held before and whose turn it is.
#include "store/objects/uploads/upload_completion.h"

#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <memory>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "base/core/seeded_bug.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/heads/heads.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/refusal.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/tables/tables.h"
#include "store/objects/uploads/upload_rows.h"

namespace covey {
namespace {

// Uploads of one key that are completed at once write its head one after the other; whoever comes
// too late looks again, for so long, after a random pause.
constexpr Duration kFinishWithin = std::chrono::seconds(30);
constexpr Duration kFinishPauseMax = std::chrono::milliseconds(50);
// Of one upload that is completed many times at once, one request does it. The others look again
// until it has, or has held its claim for so long that it must have broken off.
constexpr Duration kClaimStands = std::chrono::seconds(4);
constexpr Duration kClaimPauseMax = std::chrono::milliseconds(100);
constexpr std::string_view kOtherClaim = "other-claim";  // detail of kConflict: look again

std::unexpected<Error> look_again(std::string why) {
  return fail(ErrorCode::kConflict, std::move(why), std::string(kOtherClaim));
}

Task<void> claim_pause(Runtime runtime) {
  const auto most = static_cast<uint64_t>(kClaimPauseMax.count());
  co_await runtime.clock.sleep(Duration(static_cast<int64_t>(runtime.rng.below(most))));
}

std::string md5(std::string_view bytes) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  CHECK(EVP_Digest(bytes.data(), bytes.size(), digest, &size, EVP_md5(), nullptr) == 1);
  return std::string(reinterpret_cast<char*>(digest), size);
}

VersionId version_of_parts(const std::string& upload,
                           const std::vector<rows::ManifestPart>& parts) {
  std::string text = upload;
  for (const rows::ManifestPart& part : parts)
    text += std::to_string(part.number()) + "=" + md5(part.SerializeAsString()) + ";";
  return VersionId::from_bytes(md5(text)).value_or(VersionId{});
}

std::string digest_of(const CompleteRequest& request) {
  std::string text;
  for (const CompletePart& part : request.parts)
    text += std::to_string(part.number) + "=" + part.etag + ";";
  return md5(text);
}

std::unexpected<Error> refuse_part(ErrorCode code, const CompletePart& want, uint64_t size_bytes) {
  return fail(code, "invalid part", to_string(RefusedPart{want.number, size_bytes, want.etag}));
}

Status check_part_checksum(const CompletePart& want, const rows::PartRow& row) {
  const Checksum& given = want.checksum;
  const rows::ChecksumValue& stored = row.part().checksum();
  if (given.value.empty()) return {};
  if (given.algorithm == stored.algorithm() && given.value == stored.value()) return {};
  if (given.algorithm == kDefaultChecksum && given.value == row.crc64nvme()) return {};
  if (given.algorithm == stored.algorithm())
    return refuse_part(ErrorCode::kInvalidPart, want, row.part().size());
  return fail(ErrorCode::kBadDigest, "The " + given.algorithm + " you specified for part " +
                                         std::to_string(want.number) +
                                         " did not match what we received.");
}

// The rows of the parts asked for, checked against the request.
Result<std::vector<rows::PartRow>> chosen_parts(const CompleteRequest& request,
                                                const std::vector<rows::PartRow>& rows) {
  if (request.parts.empty())
    return fail(ErrorCode::kInvalid, "CompleteMultipartUpload must specify at least one part",
                "MalformedXML");
  std::vector<rows::PartRow> chosen;
  auto row = rows.begin();
  uint32_t before = 0;
  for (const CompletePart& want : request.parts) {
    if (want.number <= before)
      return fail(ErrorCode::kInvalidPartOrder, "the parts are not in ascending order");
    before = want.number;
    while (row != rows.end() && row->part().number() < want.number) ++row;
    if (row == rows.end() || row->part().number() != want.number ||
        row->part().etag() != want.etag) {
      return refuse_part(ErrorCode::kInvalidPart, want, 0);
    }
    TRY_STATUS(check_part_checksum(want, *row));
    if (!chosen.empty() && chosen.back().part().size() < kPartBytesMin) {
      const CompletePart& small = request.parts[chosen.size() - 1];
      return refuse_part(ErrorCode::kEntityTooSmall, small, chosen.back().part().size());
    }
    chosen.push_back(*row);
  }
  return chosen;
}

std::vector<rows::ManifestPart> parts_in(const std::vector<rows::PartRow>& rows) {
  std::vector<rows::ManifestPart> parts;
  for (const rows::PartRow& row : rows) parts.push_back(row.part());
  return parts;
}

// The checksum of the object, from those of its parts. When the upload named no algorithm it is the
// default one, and the parts keep theirs of that algorithm.
Result<Checksum> make_checksum(const rows::UploadRow& upload,
                               const std::vector<rows::PartRow>& rows,
                               std::vector<rows::ManifestPart>& parts) {
  if (!upload.checksum_algorithm().empty())
    return checksum_of_parts(parts, upload.checksum_algorithm(), upload.checksum_full_object());
  const std::string algorithm(kDefaultChecksum);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!rows[i].crc64nvme().empty())
      *parts[i].mutable_checksum() = to_row({algorithm, rows[i].crc64nvme(), true});
  }
  return checksum_of_parts(parts, algorithm, true);
}

// Compares what the client says of the object's checksum. One of another algorithm than `made` has
// is right if the parts came with such ones.
Status check_object_checksum(const CompleteRequest& request, const Checksum& made,
                             const std::vector<rows::PartRow>& rows) {
  const Checksum& given = request.object_checksum;
  Checksum right = made;
  if (!given.value.empty() && given.algorithm != made.algorithm) {
    const ChecksumAlgorithm* known = find_checksum_algorithm(given.algorithm);
    bool full = known && known->full_object && request.full_object.value_or(!known->composite);
    TRY(right, checksum_of_parts(parts_in(rows), given.algorithm, full));
  }
  if (!right.value.empty() && request.full_object.value_or(right.full_object) != right.full_object)
    return fail(ErrorCode::kBadDigest,
                std::string("The upload was created using the ") +
                    (right.full_object ? "FULL_OBJECT" : "COMPOSITE") +
                    " checksum mode. The complete request must use the same checksum mode.");
  if (given.value.empty() || given.value == right.value) return {};
  if (!right.full_object && given.value == right.value.substr(0, right.value.rfind('-'))) return {};
  return fail(ErrorCode::kBadDigest,
              "The " + given.algorithm + " you specified did not match the calculated checksum.");
}

}  // namespace

Task<Result<UploadCompletion::Assembled>> UploadCompletion::assemble(
    UploadAt& upload, const std::vector<rows::PartRow>& stored, const CompleteRequest& request,
    TimePoint deadline) {
  CO_TRY(std::vector<rows::PartRow> chosen, chosen_parts(request, stored));
  std::vector<rows::ManifestPart> parts = parts_in(chosen);
  Assembled assembled;
  rows::HeadRow& head = assembled.head;
  std::string md5s;
  uint64_t size = 0;
  for (const auto& part : parts) {
    md5s += hex_decode(part.etag()).value_or(part.etag());
    size += part.size();
  }
  if (request.object_size && *request.object_size != size) {
    co_return fail(ErrorCode::kInvalid,
                   "The provided 'x-amz-mp-object-size' header value " +
                       std::to_string(*request.object_size) +
                       " does not match what was computed: " + std::to_string(size),
                   "InvalidRequest");
  }
  if (admission_.limited(upload.at)) {
    CO_TRY(assembled.share, co_await admission_.admit(upload.at, upload.row.key(), size, deadline));
  }
  CO_TRY(Checksum checksum, make_checksum(upload.row, chosen, parts));
  CO_TRY_STATUS(check_object_checksum(request, checksum, chosen));
  VersionId version = runtime_.rng.id<VersionId>();
  // Two sites that complete an upload while they are cut off make one version, not two that share
  // their blocks.
  if (upload.at->space.available) version = version_of_parts(upload.row.id(), parts);
  head.set_version(std::string(version.view()));
  head.set_size(size);
  head.set_etag(hex_encode(md5(md5s)) + "-" + std::to_string(parts.size()));
  head.set_modified_ms(runtime_.clock.wall_now().ms);
  const rows::AttributesMessage& from = upload.row.attributes();
  head.set_owner(from.owner());
  head.set_storage_class(from.storage_class());
  *head.mutable_headers() = from.headers();
  *head.mutable_user_metadata() = from.user_metadata();
  *head.mutable_tags() = from.tags();
  head.set_acl(from.acl());
  if (from.has_lock()) *head.mutable_lock() = from.lock();
  if (from.has_encryption()) *head.mutable_encryption() = from.encryption();
  head.set_parts(static_cast<uint32_t>(parts.size()));
  if (!checksum.algorithm.empty()) *head.mutable_checksum() = to_row(checksum);
  assembled.chunks = place_parts(parts, true, head);
  assembled.epoch = rows_.layout_epoch();
  if (assembled.chunks.size() == 1 && !upload.at->space.available) {
    assembled.with_claim = assembled.chunks;
    co_return assembled;
  }
  PartitionId partition = upload.at->space.partition(upload.row.key());
  CO_TRY_STATUS(co_await rows_.put_chunks(upload.at, partition, assembled.chunks, deadline));
  co_return assembled;
}

static std::string encode_rank(const Rank& rank) {
  std::string bytes;
  Writer w(bytes);
  write_rank(w, rank);
  return bytes;
}

void UploadCompletion::remember_before(rows::UploadRow& upload, const HeadNow& now) {
  upload.set_head_before(now.row ? now.row->version() : "");
  upload.set_rank_before(encode_rank(now.rank));
}

// Nothing was written to the key since. Where there was no object versions do not show it: one may
// have come and gone, the upload's own among them.
static bool untouched(const rows::UploadRow& upload, const std::string& version, Rank now) {
  if (version != upload.head_before()) return false;
  if (!version.empty() || upload.rank_before().empty()) return true;
  Reader r(upload.rank_before());
  return !(read_rank(r) < now);
}

// The head to be stands, or what stands says that it replaced it.
static bool surely_written(const std::optional<rows::HeadRow>& now, const std::string& version) {
  return now && (now->version() == version || (now->conditional() && now->replaced() == version));
}

// From 'completing' on, under a claim of this request's own. `first`: nobody else ever held a
// claim, so as long as nobody has taken it over, the head was written by this request or by nobody.
// What the key held was read a moment ago then: if it has changed since, the first try is refused.
Task<Result<ObjectInfo>> UploadCompletion::finish(UploadAt& upload, Conditions conditions,
                                                  bool first, TimePoint deadline) {
  rows::HeadRow head;
  if (!head.ParseFromString(upload.row.head()))
    co_return fail(ErrorCode::kCorrupt, "cannot decode the object metadata of a multipart upload");
  std::optional<Error> refused;
  const TimePoint until = std::min(deadline, runtime_.clock.after(kFinishWithin));
  for (int64_t tries = 0; runtime_.clock.now() < until; ++tries) {
    if (tries > 0) {
      Duration most = std::min(kFinishPauseMax, tries * kFinishPauseMax / 16);
      co_await runtime_.clock.sleep(
          Duration(static_cast<int64_t>(runtime_.rng.below(most.count()))));
    }
    HeadNow seen;
    const bool look = !first || tries > 0;
    if (look) {
      CO_TRY(seen, co_await current_head(upload.at, upload.row.key(), deadline));
    }
    const std::optional<rows::HeadRow>& now = seen.row;
    const std::string before = now ? now->version() : "";
    if (look && upload.at->has_versions()) {  // it may have moved aside since
      CO_TRY(auto written,
             co_await heads_.find_written(upload.at, upload.row.key(), head.version(), deadline));
      if (written) co_return co_await completed(upload, std::move(*written), deadline);
    }
    if (look && !untouched(upload.row, before, seen.rank)) {
      // A blind write hides what stood before it: the head may be ordered right before that.
      bool hidden = !first && now && !now->conditional() && conditions.empty();
      if (SEEDED_BUG("objects-complete-forgets-claim")) hidden = conditions.empty();
      if (surely_written(now, head.version()) || hidden)
        co_return co_await completed(upload, std::move(head), deadline);
      if (!first) {  // whether an earlier claim's head stood in between is known to nobody
        CO_TRY_STATUS(co_await end(upload, rows::UploadRow::ABORTED, deadline));
        co_return fail(ErrorCode::kUnknownOutcome,
                       "the object changed while the multipart upload was being completed; read "
                       "the object to check the outcome");
      }
      remember_before(upload.row, seen);
      CO_TRY_STATUS(co_await end(upload, rows::UploadRow::COMPLETING, deadline));
    } else if (refused && !conditions.empty()) {  // nothing stands between: the client's own failed
      if (first) {
        CO_TRY_STATUS(co_await end(upload, rows::UploadRow::OPEN, deadline));
      }
      co_return std::unexpected<Error>(std::move(*refused));
    }
    rows::ConditionsMessage want;
    set_conditions(want, conditions);
    want.set_if_version(upload.row.head_before());
    want.set_if_absent(upload.row.head_before().empty());
    std::vector<Attachment> none;
    auto written = co_await heads_.write(upload.at, upload.row.key(), head, std::move(want),
                                         std::move(none), deadline);
    if (written) co_return co_await completed(upload, std::move(head), deadline);
    refused.reset();
    if (written.is(ErrorCode::kConflict)) continue;  // certainly not written
    if (!written.is(ErrorCode::kPreconditionFailed) && !written.is(ErrorCode::kNoSuchKey)) {
      co_return std::unexpected<Error>(std::move(written).error());
    }
    refused = std::move(written).error();
  }
  co_return fail(ErrorCode::kConflict,
                 "the object changed repeatedly while the multipart upload was being completed");
}

// The same Complete again gets the same answer: with the version that it made.
Task<Result<ObjectInfo>> UploadCompletion::completed(UploadAt& upload, rows::HeadRow head,
                                                     TimePoint deadline) {
  upload.row.set_head(head.SerializeAsString());
  CO_TRY_STATUS(co_await end(upload, rows::UploadRow::COMPLETED, deadline));
  co_return object_info(*upload.at, upload.row.key(), head);
}

Task<Result<UploadCompletion::HeadNow>> UploadCompletion::current_head(OpenBucket& at,
                                                                       std::string key,
                                                                       TimePoint deadline) {
  CO_TRY(ReadResult read, co_await rows_.read(at, head_key(at->space, key), false, deadline));
  HeadNow now;
  now.rank = read.rank;
  if (read.row && !now.row.emplace().ParseFromString(*read.row)) {
    co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  }
  co_return now;
}

// Moves an upload that is 'completing' under this request's claim to `state`. To 'completed'
// anybody may move it who knows that the head was written.
Task<Status> UploadCompletion::end(UploadAt& upload, rows::UploadRow::State state,
                                   TimePoint deadline) {
  rows::UploadRow row = upload.row;
  std::string claim = row.claim();
  row.set_state(state);
  if (state != rows::UploadRow::COMPLETING) row.clear_claim();
  if (state == rows::UploadRow::OPEN) {
    row.clear_head();
    row.clear_head_before();
    row.clear_rank_before();
  } else if (state != rows::UploadRow::COMPLETING) {
    row.set_ended_ms(runtime_.clock.wall_now().ms);
  }
  std::vector<rows::UploadRow::State> from;
  from.push_back(rows::UploadRow::COMPLETING);
  if (state == rows::UploadRow::COMPLETED) {
    from.push_back(rows::UploadRow::COMPLETED);
    from.push_back(rows::UploadRow::ABORTED);  // by one who could not know
    claim.clear();
  }
  Status ended =
      co_await uploads_.set(upload.at, std::move(row), std::move(from), std::move(claim), deadline);
  if (!ended.is(ErrorCode::kPreconditionFailed)) co_return ended;
  if (state != rows::UploadRow::COMPLETED)
    co_return look_again("superseded by another CompleteMultipartUpload request");
  co_return fail(ErrorCode::kUnknownOutcome,
                 "superseded by another CompleteMultipartUpload request; read the object to check "
                 "the outcome");
}

// Takes a fresh claim on an upload that is in state `from`. One that somebody else is at is waited
// for. Errors: kConflict with kOtherClaim.
Task<Status> UploadCompletion::claim(UploadAt& upload, rows::UploadRow::State from,
                                     std::vector<Attachment> attachments, TimePoint deadline) {
  const std::string other = upload.row.claim();
  const UploadId id = UploadId::from_bytes(upload.row.id()).value_or(UploadId{});
  const TimePoint stale = runtime_.clock.after(kClaimStands);
  while (from == rows::UploadRow::COMPLETING && runtime_.clock.now() < stale) {
    if (runtime_.clock.now() >= deadline)
      co_return fail(ErrorCode::kUnknownOutcome,
                     "another CompleteMultipartUpload request is in progress");
    co_await claim_pause(runtime_);
    CO_TRY(upload, co_await uploads_.find(upload.at, upload.row.key(), id, false, deadline));
    if (upload.row.state() != from || upload.row.claim() != other)
      co_return look_again("another CompleteMultipartUpload request is in progress");
  }
  OperationId claim = runtime_.rng.id<OperationId>();
  upload.row.set_claim(std::string(claim.view()));
  upload.row.set_claimed_ms(runtime_.clock.wall_now().ms);
  std::vector<rows::UploadRow::State> expect;
  expect.push_back(from);
  Status marked = co_await uploads_.set(upload.at, upload.row, std::move(expect), other, deadline,
                                        std::move(attachments));
  if (marked.is(ErrorCode::kPreconditionFailed) || marked.is(ErrorCode::kConflict))
    co_return look_again("another CompleteMultipartUpload request is in progress");
  co_return marked;
}

Task<Result<ObjectInfo>> UploadCompletion::complete(CompleteRequest request, TimePoint deadline) {
  const TimePoint until = std::min(deadline, runtime_.clock.after(kFinishWithin));
  const std::string digest = digest_of(request);
  bool claimed = false;  // this request has held a claim, so it may have written the head
  while (true) {
    // An upload that has ended needs the first alone.
    OpenBucket at = request.bucket;
    auto find = uploads_.find(request.bucket, request.key, request.upload, false, deadline);
    auto read_parts = uploads_.parts(at, request.key, request.upload, 0, kPartNumberMax, deadline);
    auto read_head = current_head(at, request.key, deadline);
    auto read_rest = together(std::move(read_parts), std::move(read_head));
    CO_TRY(auto looked, co_await together(std::move(find), std::move(read_rest)));
    UploadAt& upload = looked.first;
    const auto& [parts, before] = looked.second;
    const rows::UploadRow::State state = upload.row.state();
    CO_TRY_STATUS(check_not_of_link(upload.row));
    CO_TRY_STATUS(check_conditions_allowed(*upload.at, request.conditions));
    if (!request.client_key.empty() || !upload.row.checksum_algorithm().empty()) {
      const Encryption encryption = from_message(upload.row.attributes().encryption());
      CO_TRY_STATUS(of_upload(check_client_key(encryption, request.client_key)));
    }
    if (claimed && (state == rows::UploadRow::ABORTED || state == rows::UploadRow::OPEN))
      co_return fail(ErrorCode::kUnknownOutcome,
                     "the object changed while the multipart upload was being completed; read the "
                     "object to check the outcome");
    const bool other = upload.row.request_digest() != digest;  // other parts were asked for
    if (state == rows::UploadRow::ABORTED || (state == rows::UploadRow::COMPLETED && other))
      co_return fail(ErrorCode::kNoSuchUpload,
                     "the multipart upload has already been completed or aborted");
    if (state == rows::UploadRow::COMPLETED) {
      rows::HeadRow head;
      if (!head.ParseFromString(upload.row.head()))
        co_return fail(ErrorCode::kCorrupt,
                       "cannot decode the object metadata of a multipart upload");
      co_return object_info(*upload.at, std::move(request.key), head);
    }
    Assembled made;
    const bool first = state == rows::UploadRow::OPEN;
    if (first) {
      CO_TRY(made, co_await assemble(upload, parts, request, deadline));
      upload.row.set_state(rows::UploadRow::COMPLETING);
      upload.row.set_head(made.head.SerializeAsString());
      remember_before(upload.row, before);
      upload.row.set_request_digest(digest);
    }
    Result<ObjectInfo> done = look_again("");
    Status mine = co_await claim(upload, state, std::move(made.with_claim), deadline);
    if (mine) {
      claimed = true;
      if (first && rows_.layout_epoch() != made.epoch) {
        PartitionId partition = upload.at->space.partition(upload.row.key());
        CO_TRY_STATUS(
            co_await rows_.put_chunks(upload.at, partition, std::move(made.chunks), deadline));
      }
      done = co_await finish(upload, request.conditions, first, deadline);
    } else {
      done = std::unexpected<Error>(std::move(mine).error());
    }
    if (done && first) made.share.written();
    if (done && !first && other)
      co_return fail(ErrorCode::kNoSuchUpload,
                     "the multipart upload was already completed with different parts");
    if (done || done.error().detail != kOtherClaim || runtime_.clock.now() >= until) co_return done;
    co_await claim_pause(runtime_);
  }
}

}  // namespace covey
