#include "features/replication/carriers/plain_uploads.h"

#include <fmt/format.h>

#include <set>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "remote/s3_uploads.h"
#include "s3gw/auth/sigv4.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr size_t kPartsAtOnce = 4;
constexpr size_t kUploadsRememberedMax = 1024, kBucketsSweptMax = 4096;
constexpr Duration kSweepEvery = std::chrono::hours(24);

// The numbers of labels. SeaweedFS orders part numbers as text, so all have four digits.
constexpr uint32_t kLabelNumberMin = 5000, kLabelNumbers = 4999;
// Earlier releases put the label into the upload itself, under this number.
constexpr uint32_t kInnerLabelNumber = kLabelNumberMin + kLabelNumbers;

uint32_t short_hash(std::string_view text) {
  const std::string hash = digest(DigestKind::kSha256, text);
  return uint32_t(uint8_t(hash[0])) << 8 | uint8_t(hash[1]);
}

// From 64 bytes to 4 KiB.
size_t label_bytes(const BucketState& bucket) { return 64 + short_hash(bucket.id.view()) % 4033; }

uint32_t label_number(const std::string& upload_id) {
  return kLabelNumberMin + short_hash(upload_id) % kLabelNumbers;
}

std::string contents_of(const BucketState& bucket, const ObjectInfo& object,
                        const std::vector<uint64_t>& sizes) {
  std::string text =
      fmt::format("{} {} {}", bucket.id.hex(), object.version.hex(), object.storage_class);
  for (const uint64_t size : sizes) text += fmt::format(" {}", size);
  return sigv4::sha256_hex(text);
}

std::string label_of(const BucketState& bucket, const std::string& contents,
                     const std::string& upload_id) {
  std::string label = sigv4::sha256_hex(contents + upload_id);
  label.resize(label_bytes(bucket), ' ');
  return label;
}

struct LabelThere {
  std::string id;  // of the upload that holds it
  uint32_t number = 0;
  std::string etag;
  std::string labelled_id;  // empty: that upload is not listed
};

// This bucket's labels among the uploads of `key` in `open`.
Task<Result<std::vector<LabelThere>>> own_labels(const PlainEnds& ends,
                                                 const std::vector<UploadThere>& open,
                                                 std::string key) {
  std::vector<LabelThere> labels;
  for (const UploadThere& upload : open) {
    if (upload.key != key) continue;
    const Result<PartsThere> parts = co_await parts_there(ends.client, upload, kLabelNumberMin - 2);
    if (!parts && !is_declined(parts.error())) co_return std::unexpected(parts.error());
    if (!parts || parts->empty()) continue;
    const auto last = parts->rbegin();
    // The upload of another client that has so many parts also has the part before.
    if (last->first < kLabelNumberMin || last->second.size != label_bytes(*ends.bucket) ||
        parts->contains(last->first - 1))
      continue;
    LabelThere label{upload.id, last->first, last->second.etag, {}};
    for (const UploadThere& other : open)
      if (other.key == key && other.id != upload.id && label_number(other.id) == label.number)
        label.labelled_id = other.id;
    labels.push_back(std::move(label));
  }
  co_return labels;
}

// Either id may be empty. The label stays as long as the upload may, so that it is found again.
Task<void> abort_labelled(const PlainEnds& ends, std::string key, std::string id,
                          std::string label_id) {
  UploadThere upload{ends.there, std::move(key), std::move(id)};
  if (!upload.id.empty()) {
    const Result<S3Reply> aborted = co_await ends.client.call(upload_call("DELETE", upload));
    if (!aborted && !is_declined(aborted.error())) co_return;
  }
  upload.id = std::move(label_id);
  if (!upload.id.empty()) co_await abort_there(ends.client, std::move(upload));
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
      co_return std::unexpected(reply.error());
    }
    ends.took_part = true;
    queue.parts[number] = {bytes, std::string(without_quotes(reply->header("etag")))};
  }
  co_return Status();
}

}  // namespace

struct PlainUploads::Upload : PartQueue {
  std::string contents, label_id;
  bool labelled = false;
};

void PlainUploads::remember(const PlainEnds& ends, const Upload& upload) {
  const std::pair name(ends.bucket->id, upload.object.key);
  if (!begun_.contains(name) && begun_.size() >= kUploadsRememberedMax)
    begun_.erase(begun_.begin());
  begun_[name] = {upload.upload.id, upload.label_id, upload.contents, upload.labelled};
}

// Leaves the id empty if no upload of this version is there.
Task<Status> PlainUploads::find(const PlainEnds& ends, Upload& upload) {
  const std::string& key = upload.object.key;
  const auto known = begun_.find(std::pair(ends.bucket->id, key));
  if (known != begun_.end() && known->second.contents == upload.contents) {
    upload.upload.id = known->second.id;
    upload.label_id = known->second.label_id, upload.labelled = known->second.labelled;
  } else {
    co_await abandon(ends, key);
    CO_TRY(const std::vector<UploadThere> open,
           co_await uploads_there(ends.client, ends.there, key));
    CO_TRY(const std::vector<LabelThere> labels, co_await own_labels(ends, open, key));
    for (const LabelThere& label : labels) {
      const std::string wanted = label_of(*ends.bucket, upload.contents, label.labelled_id);
      if (!upload.labelled && label.etag == hex_encode(digest(DigestKind::kMd5, wanted))) {
        upload.upload.id = label.labelled_id, upload.label_id = label.id, upload.labelled = true;
        remember(ends, upload);
      } else {
        co_await abort_labelled(ends, key, label.labelled_id, label.id);
      }
    }
  }
  if (upload.upload.id.empty()) co_return Status();
  Result<PartsThere> parts = co_await parts_there(ends.client, upload.upload, 0);
  if (!parts && !is_declined(parts.error())) co_return std::unexpected(parts.error());
  if (parts) {
    upload.parts = *std::move(parts);
  } else {
    co_await abandon(ends, key);
    upload.upload.id.clear(), upload.label_id.clear(), upload.labelled = false;
  }
  co_return Status();
}

Task<Status> PlainUploads::label(const PlainEnds& ends, Upload& upload) {
  const std::string& key = upload.object.key;
  if (upload.label_id.empty()) {
    CO_TRY(upload.label_id, co_await begin_there(ends.client, ends.call("POST", key)));
    remember(ends, upload);
  }
  const UploadThere holder{ends.there, key, upload.label_id};
  S3Call call = upload_call("PUT", holder);
  call.query.emplace_back("partNumber", std::to_string(label_number(upload.upload.id)));
  set_body_with_md5(call, label_of(*ends.bucket, upload.contents, upload.upload.id));
  CO_TRY_STATUS(co_await ends.client.call(std::move(call)));
  upload.labelled = true;
  remember(ends, upload);
  co_return Status();
}

Task<Result<bool>> PlainUploads::send(const PlainEnds& ends, ObjectInfo object,
                                      std::vector<uint64_t> sizes, S3Call create) {
  const std::pair name(ends.bucket->id, object.key);
  Upload upload;
  upload.contents = contents_of(*ends.bucket, object, sizes);
  upload.upload.bucket = ends.there, upload.upload.key = object.key;
  upload.object = std::move(object);
  upload.sizes = std::move(sizes);
  CO_TRY_STATUS(co_await find(ends, upload));
  const bool resumed = !upload.upload.id.empty();
  if (!resumed) {
    create.method = "POST";
    CO_TRY(upload.upload.id, co_await begin_there(ends.client, std::move(create)));
    remember(ends, upload);
  }
  if (!upload.labelled) {
    const Status labelled = co_await label(ends, upload);
    if (!labelled && !is_declined(labelled.error())) co_return std::unexpected(labelled.error());
  }
  std::vector<Task<Status>> senders;
  for (size_t i = 0; i < kPartsAtOnce; ++i) senders.push_back(send_parts(ends, upload));
  CO_TRY_STATUS(co_await together(std::move(senders)));

  const Status completed =
      co_await complete_there(ends.client, upload.upload, upload.parts, upload.sizes.size());
  if (!completed) {
    // Parts that the store does not accept would be offered again for ever.
    if (refusal_of(completed.error()).status == 400) co_await abandon(ends, name.second);
    co_return std::unexpected(completed.error());
  }
  begun_.erase(name);
  co_await abort_labelled(ends, name.second, std::string(), upload.label_id);
  co_return resumed;
}

Task<void> PlainUploads::abandon(const PlainEnds& ends, std::string key) {
  auto known = begun_.extract(std::pair(ends.bucket->id, key));
  if (known.empty()) co_return;
  co_await abort_labelled(ends, std::move(key), known.mapped().id, known.mapped().label_id);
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
  std::set<std::string> keys;
  for (const UploadThere& upload : *open) keys.insert(upload.key);
  for (const std::string& key : keys) {
    Changed thing;
    thing.key = key;
    const Result<DesiredState> desired = co_await desired_state(ends, to, std::move(thing));
    if (!desired) co_return;
    const bool large = desired->kind == DesiredState::Kind::kObject &&
                       (desired->object.parts > 0 || desired->object.size > kWholeBytesMax);
    const Result<std::vector<LabelThere>> labels = co_await own_labels(ends, *open, key);
    if (!labels) co_return;
    for (const LabelThere& label : *labels) {
      const bool alone = label.labelled_id.empty() && label.number != kInnerLabelNumber;
      // The listing may end between a label and its upload.
      const bool cut_off = open->size() == kUploadsLookedAtMax && key == open->back().key;
      const bool is_needed = alone ? cut_off : large;
      if (!is_needed) co_await abort_labelled(ends, key, label.labelled_id, label.id);
    }
  }
}

}  // namespace covey
