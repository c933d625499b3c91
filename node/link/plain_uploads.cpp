#include "node/link/plain_uploads.h"

#include <fmt/format.h>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "node/link/s3_uploads.h"
#include "s3gw/auth/sigv4.h"
#include "store/objects/bodies/digest.h"

namespace covey {
namespace {

constexpr size_t kPartsAtOnce = 4;
constexpr size_t kUploadsRememberedMax = 1024, kBucketsSweptMax = 4096;
constexpr Duration kSweepEvery = std::chrono::hours(24);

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
    S3Call call = upload_call("PUT", queue.upload);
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
    CO_TRY(const std::vector<UploadThere> open,
           co_await uploads_there(ends.client, ends.there, key));
    const std::string etag = hex_encode(digest(DigestKind::kMd5, upload.label));
    for (const UploadThere& other : open) {
      if (other.key != key) continue;
      Result<PartsThere> last = co_await parts_there(ends.client, other, kLabelPart - 2);
      if (!last && !is_declined(last.error())) co_return tl::unexpected(last.error());
      if (!last || !last->contains(kLabelPart)) continue;
      if (upload.upload.id.empty() && (*last)[kLabelPart].etag == etag) {
        upload.upload.id = other.id;
      } else if (has_own_label(*ends.bucket, *last)) {
        co_await abort_there(ends.client, other);
      }
    }
  }
  if (upload.upload.id.empty()) co_return Status();
  Result<PartsThere> parts = co_await parts_there(ends.client, upload.upload, 0);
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
  call.headers = plain_headers(upload.object);
  CO_TRY(upload.upload.id, co_await begin_there(ends.client, std::move(call)));
  co_return Status();
}

Task<Result<bool>> PlainUploads::send(const PlainEnds& ends, ObjectInfo object,
                                      std::vector<uint64_t> sizes) {
  const std::pair name(ends.bucket->id, object.key);
  Upload upload;
  upload.label = label_of(*ends.bucket, object, sizes);
  upload.upload.bucket = ends.there, upload.upload.key = object.key;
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
    S3Call call = upload_call("PUT", upload.upload);
    call.query.emplace_back("partNumber", std::to_string(kLabelPart));
    call.headers.emplace_back("content-md5", base64_encode(digest(DigestKind::kMd5, upload.label)));
    call.body = Blob::copy(upload.label);
    const Result<S3Reply> labelled = co_await ends.client.call(std::move(call));
    if (!labelled && !is_declined(labelled.error())) co_return tl::unexpected(labelled.error());
  }
  std::vector<Task<Status>> senders;
  for (size_t i = 0; i < kPartsAtOnce; ++i) senders.push_back(send_parts(ends, upload));
  CO_TRY_STATUS(co_await together(std::move(senders)));

  const Status completed =
      co_await complete_there(ends.client, upload.upload, upload.parts, upload.sizes.size());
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
  UploadThere upload{ends.there, std::move(key), known.mapped().id};
  co_await abort_there(ends.client, std::move(upload));
}

// An upload of a key that is still large is left to send(), which may be at work on another node.
Task<void> PlainUploads::sweep(const PlainEnds& ends, const Destination& to) {
  const TimePoint now = ends.deps.runtime.clock.now();
  const BucketId id = ends.bucket->id;
  if (swept_.contains(id) && now < swept_[id] + kSweepEvery) co_return;
  if (swept_.size() >= kBucketsSweptMax) swept_.erase(swept_.begin());
  swept_[id] = now;
  const Result<std::vector<UploadThere>> open = co_await uploads_there(ends.client, ends.there, "");
  if (!open) co_return;
  for (const UploadThere& upload : *open) {
    Changed thing;
    thing.key = upload.key;
    const Result<PlainWish> wish = co_await plain_wish(ends, to, std::move(thing));
    if (!wish) co_return;
    if (wish->kind == PlainWish::Kind::kObject &&
        (wish->object.parts > 0 || wish->object.size > kWholeBytesMax))
      continue;
    const Result<PartsThere> last = co_await parts_there(ends.client, upload, kLabelPart - 2);
    if (!last && !is_declined(last.error())) co_return;
    if (last && has_own_label(*ends.bucket, *last)) co_await abort_there(ends.client, upload);
  }
}

}  // namespace covey
