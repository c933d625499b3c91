#include "node/link/plain_uploads.h"

#include <fmt/format.h>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "node/link/plain_listing.h"
#include "s3gw/auth/sigv4.h"
#include "store/objects/bodies/digest.h"

namespace covey {
namespace {

constexpr size_t kPartsAtOnce = 4;
constexpr size_t kPartPagesMax = 100;
constexpr size_t kUploadsRememberedMax = 1024, kBucketsSweptMax = 4096;
constexpr size_t kUploadsLookedAtMax = 100;  // of one key, or in one sweep
constexpr Duration kSweepEvery = std::chrono::hours(24);

struct PartThere {
  uint64_t size = 0;
  std::string etag;
};
using PartsThere = std::map<uint32_t, PartThere>;

struct UploadThere {
  std::string key, id;
};

// From 64 bytes to 4 KiB.
size_t label_bytes(const BucketState& bucket) {
  const std::string hash = digest(DigestKind::kSha256, bucket.id.view());
  return 64 + (size_t(uint8_t(hash[0])) << 8 | uint8_t(hash[1])) % 4033;
}

std::string label_of(const BucketState& bucket, const ObjectInfo& object,
                     const std::vector<uint64_t>& sizes) {
  std::string text =
      fmt::format("{} {} {}", bucket.id.hex(), object.version.hex(), object.storage_class);
  for (const uint64_t size : sizes) text += fmt::format(" {}", size);
  std::string label = sigv4::sha256_hex(text);
  label.resize(label_bytes(bucket), ' ');
  return label;
}

// The upload of another client that has so many parts also has the part before.
bool has_own_label(const BucketState& bucket, const PartsThere& last_parts) {
  const auto label = last_parts.find(kLabelPart);
  return label != last_parts.end() && label->second.size == label_bytes(bucket) &&
         !last_parts.contains(kLabelPart - 1);
}

S3Call upload_call(const PlainEnds& ends, std::string method, const UploadThere& upload) {
  S3Call call = ends.call(std::move(method), upload.key);
  call.query.emplace_back("uploadId", upload.id);
  return call;
}

// The store has answered that it does not do this, or not for this key.
bool is_declined(const Error& error) {
  const int status = refusal_of(error).status;
  return status == 400 || status == 403 || status == 404 || status == 405 || status == 501;
}

// One that fails is aborted by a later sweep.
Task<void> abort_there(const PlainEnds& ends, UploadThere upload) {
  (void)co_await ends.client.call(upload_call(ends, "DELETE", upload));
}

Task<Result<PartsThere>> parts_there(const PlainEnds& ends, UploadThere upload, uint32_t after) {
  PartsThere parts;
  for (size_t page = 0; page < kPartPagesMax; ++page) {
    S3Call call = upload_call(ends, "GET", upload);
    if (after > 0) call.query.emplace_back("part-number-marker", std::to_string(after));
    CO_TRY(const XmlNode list,
           co_await ask_document(ends.client, std::move(call), "ListPartsResult"));
    const uint32_t before = after;
    for (const XmlNode& part : list.children) {
      const uint64_t number = listed_number(part, "PartNumber");
      if (part.name != "Part" || number == 0 || number > kPartNumberMax) continue;
      parts[uint32_t(number)] = {listed_number(part, "Size"),
                                 std::string(without_quotes(part.value("ETag")))};
      after = std::max(after, uint32_t(number));
    }
    if (list.value("IsTruncated") != "true" || after == before) break;
  }
  co_return parts;
}

Task<Result<std::vector<UploadThere>>> uploads_there(const PlainEnds& ends, std::string prefix) {
  S3Call call = ends.call("GET", "");
  call.query.emplace_back("uploads", "");
  call.query.emplace_back("encoding-type", "url");
  call.query.emplace_back("max-uploads", std::to_string(kUploadsLookedAtMax));
  if (!prefix.empty()) call.query.emplace_back("prefix", prefix);
  const Result<XmlNode> list =
      co_await ask_document(ends.client, std::move(call), "ListMultipartUploadsResult");
  std::vector<UploadThere> uploads;
  if (!list && is_declined(list.error())) co_return uploads;
  if (!list) co_return tl::unexpected(list.error());
  for (const XmlNode& upload : list->children) {
    if (upload.name != "Upload" || uploads.size() == kUploadsLookedAtMax) continue;
    UploadThere found{listed_key(*list, upload), std::string(upload.value("UploadId"))};
    // Some stores say that they have encoded the key, and have not.
    if (upload.child("Key") && upload.child("Key")->text == prefix) found.key = prefix;
    if (!found.key.empty() && !found.id.empty()) uploads.push_back(std::move(found));
  }
  co_return uploads;
}

// The parts of one upload that are still to send. Several senders take from it.
struct PartQueue {
  UploadThere upload;
  ObjectInfo object;
  std::vector<uint64_t> sizes;
  PartsThere parts;
  size_t next = 0;
  uint64_t next_at = 0;
  bool failed = false;
};

Task<Status> send_parts(const PlainEnds& ends, PartQueue& queue) {
  while (!queue.failed && queue.next < queue.sizes.size()) {
    const uint64_t bytes = queue.sizes[queue.next];
    const uint64_t first = std::exchange(queue.next_at, queue.next_at + bytes);
    const auto number = uint32_t(++queue.next);
    if (queue.parts.contains(number) && queue.parts[number].size == bytes) continue;
    S3Call call = upload_call(ends, "PUT", queue.upload);
    call.query.emplace_back("partNumber", std::to_string(number));
    const Result<S3Reply> reply =
        co_await send_range(ends, std::move(call), queue.object, first, bytes);
    if (!reply) {
      queue.failed = true;
      co_return tl::unexpected(reply.error());
    }
    queue.parts[number] = {bytes, std::string(without_quotes(reply->header("etag")))};
  }
  co_return Status();
}

Task<Status> complete_there(const PlainEnds& ends, PartQueue& queue) {
  XmlWriter xml("CompleteMultipartUpload");
  for (uint32_t number = 1; number <= queue.sizes.size(); ++number) {
    xml.open("Part");
    xml.element("PartNumber", uint64_t(number));
    xml.element("ETag", fmt::format("\"{}\"", queue.parts[number].etag));
    xml.close("Part");
  }
  S3Call call = upload_call(ends, "POST", queue.upload);
  call.headers.emplace_back("content-type", "application/xml");
  call.body = Blob::own(xml.take());
  CO_TRY_STATUS(
      co_await ask_document(ends.client, std::move(call), "CompleteMultipartUploadResult"));
  co_return Status();
}

}  // namespace

struct PlainUploads::Upload : PartQueue {
  std::string label;
};

// Leaves the id empty if no upload of this version is there.
Task<Status> PlainUploads::find(const PlainEnds& ends, Upload& upload) {
  const std::string& key = upload.object.key;
  const std::pair name(ends.bucket->id, key);
  if (begun_.contains(name) && begun_[name].label == upload.label) {
    upload.upload.id = begun_[name].id;
  } else {
    co_await abandon(ends, key);
    CO_TRY(const std::vector<UploadThere> open, co_await uploads_there(ends, key));
    const std::string etag = hex_encode(digest(DigestKind::kMd5, upload.label));
    for (const UploadThere& other : open) {
      if (other.key != key) continue;
      Result<PartsThere> last = co_await parts_there(ends, other, kLabelPart - 2);
      if (!last && !is_declined(last.error())) co_return tl::unexpected(last.error());
      if (!last || !last->contains(kLabelPart)) continue;
      if (upload.upload.id.empty() && (*last)[kLabelPart].etag == etag) {
        upload.upload.id = other.id;
      } else if (has_own_label(*ends.bucket, *last)) {
        co_await abort_there(ends, other);
      }
    }
  }
  if (upload.upload.id.empty()) co_return Status();
  Result<PartsThere> parts = co_await parts_there(ends, upload.upload, 0);
  if (!parts && !is_declined(parts.error())) co_return tl::unexpected(parts.error());
  if (parts) {
    upload.parts = *std::move(parts);
  } else {
    co_await abandon(ends, key);
    upload.upload.id.clear();
  }
  co_return Status();
}

Task<Status> PlainUploads::begin(const PlainEnds& ends, Upload& upload) {
  S3Call call = ends.call("POST", upload.object.key);
  call.query.emplace_back("uploads", "");
  call.headers = plain_headers(upload.object);
  CO_TRY(const XmlNode made,
         co_await ask_document(ends.client, std::move(call), "InitiateMultipartUploadResult"));
  upload.upload.id = made.value("UploadId");
  if (upload.upload.id.empty())
    co_return fail(ErrorCode::kUnavailable, "the other side names no id for the upload");
  co_return Status();
}

Task<Result<bool>> PlainUploads::send(const PlainEnds& ends, ObjectInfo object,
                                      std::vector<uint64_t> sizes) {
  const std::pair name(ends.bucket->id, object.key);
  Upload upload;
  upload.label = label_of(*ends.bucket, object, sizes);
  upload.upload.key = object.key;
  upload.object = std::move(object);
  upload.sizes = std::move(sizes);
  CO_TRY_STATUS(co_await find(ends, upload));
  const bool resumed = !upload.upload.id.empty();
  if (!resumed) {
    CO_TRY_STATUS(co_await begin(ends, upload));
  }
  if (begun_.size() >= kUploadsRememberedMax) begun_.erase(begun_.begin());
  begun_[name] = {upload.upload.id, upload.label};

  if (!upload.parts.contains(kLabelPart)) {
    S3Call call = upload_call(ends, "PUT", upload.upload);
    call.query.emplace_back("partNumber", std::to_string(kLabelPart));
    call.headers.emplace_back("content-md5", base64_encode(digest(DigestKind::kMd5, upload.label)));
    call.body = Blob::copy(upload.label);
    const Result<S3Reply> labelled = co_await ends.client.call(std::move(call));
    if (!labelled && !is_declined(labelled.error())) co_return tl::unexpected(labelled.error());
  }
  std::vector<Task<Status>> senders;
  for (size_t i = 0; i < kPartsAtOnce; ++i) senders.push_back(send_parts(ends, upload));
  CO_TRY_STATUS(co_await together(std::move(senders)));

  const Status completed = co_await complete_there(ends, upload);
  if (!completed) {
    // Parts that the store does not accept would be offered again for ever.
    if (refusal_of(completed.error()).status == 400) co_await abandon(ends, name.second);
    co_return tl::unexpected(completed.error());
  }
  begun_.erase(name);
  co_return resumed;
}

Task<void> PlainUploads::abandon(const PlainEnds& ends, std::string key) {
  auto known = begun_.extract(std::pair(ends.bucket->id, key));
  if (known.empty()) co_return;
  UploadThere upload{std::move(key), known.mapped().id};
  co_await abort_there(ends, std::move(upload));
}

// An upload of a key that is still large is left to send(), which may be at work on another node.
Task<void> PlainUploads::sweep(const PlainEnds& ends, const Destination& to) {
  const TimePoint now = ends.deps.runtime.clock.now();
  const BucketId id = ends.bucket->id;
  if (swept_.contains(id) && now < swept_[id] + kSweepEvery) co_return;
  if (swept_.size() >= kBucketsSweptMax) swept_.erase(swept_.begin());
  swept_[id] = now;
  const Result<std::vector<UploadThere>> open = co_await uploads_there(ends, "");
  if (!open) co_return;
  for (const UploadThere& upload : *open) {
    Changed thing;
    thing.key = upload.key;
    const Result<PlainWish> wish = co_await plain_wish(ends, to, std::move(thing));
    if (!wish) co_return;
    if (wish->kind == PlainWish::Kind::kObject &&
        (wish->object.parts > 0 || wish->object.size > kWholeBytesMax))
      continue;
    const Result<PartsThere> last = co_await parts_there(ends, upload, kLabelPart - 2);
    if (!last && !is_declined(last.error())) co_return;
    if (last && has_own_label(*ends.bucket, *last)) co_await abort_there(ends, upload);
  }
}

}  // namespace covey
