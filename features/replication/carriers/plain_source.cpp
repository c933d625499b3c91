#include "features/replication/carriers/plain_source.h"

#include <fmt/format.h>

#include "base/core/limits.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/http/header_text.h"
#include "store/objects/model/digest.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

constexpr Duration kPlainStep = std::chrono::seconds(30);
// A larger part of the source might never pass a line that breaks often.
constexpr uint64_t kKeptPartBytesMax = 256 * kMiB;
// A body up to this size is read once and held. A larger one is read a second time.
constexpr uint64_t kHeldBodyBytesMax = 1 * kMiB;
constexpr std::string_view kMetaPrefix = "x-amz-meta-";
// The metadata that names what an object is a copy of. The ETag there does not: it differs after
// an upload in other parts, and in a bucket that encrypts.
constexpr std::string_view kStampHeader = "x-amz-meta-covey-source";
constexpr std::string_view kSourceMeta = kStampHeader.substr(kMetaPrefix.size());
// With it, the other store would unpack the object into other keys.
constexpr std::string_view kExtractMeta = "snowball-auto-extract";
constexpr std::string_view kContentHeaders[] = {
    "cache-control", "content-disposition", "content-encoding", "content-language", "content-type",
    "expires",       kRedirectHeader};

// The headers and the metadata that a GET of the object shows.
HeaderMap shown_fields(const ObjectInfo& object) {
  HeaderMap fields = object.headers;
  for (const auto& [name, value] : object.user_metadata)
    if (name != kSourceMeta && lower(name) != kExtractMeta && is_header_name(name))
      fields.emplace(std::string(kMetaPrefix) + lower(name), value);
  return fields;
}

std::string source_stamp(const ObjectInfo& object) {
  std::string text = fmt::format("{} {}\n", object.etag, object.size);
  for (const auto& [name, value] : shown_fields(object))
    text += fmt::format("{}:{}:{}\n", name, value.size(), value);
  return sigv4::sha256_hex(text).substr(0, 32);
}

// `of_version`: with the version's id behind it. Empty: the object's metadata leaves no room.
std::string sent_stamp(const ObjectInfo& object, bool of_version) {
  const std::string stamp = source_stamp(object) + (of_version ? "-" + object.version_id : "");
  // Some stores count the prefix too.
  size_t bytes = kStampHeader.size() + stamp.size();
  for (const auto& [name, value] : shown_fields(object))
    if (name.starts_with(kMetaPrefix)) bytes += name.size() + value.size();
  return bytes <= kUserMetadataBytesMax ? stamp : std::string();
}

std::optional<std::string> version_to_read(const ObjectInfo& object) {
  if (object.version_id.empty()) return std::nullopt;
  return object.version_id;
}

class SourceReader final : public BodyReader {
 public:
  explicit SourceReader(std::unique_ptr<BodyReader> body) : body_(std::move(body)) {}
  Task<Result<Blob>> next() override {
    Result<Blob> piece = co_await body_->next();
    if (!piece) co_return source_failure(piece.error());
    co_return piece;
  }

 private:
  const std::unique_ptr<BodyReader> body_;
};

class HeldReader final : public BodyReader {
 public:
  explicit HeldReader(Blob bytes) : bytes_(std::move(bytes)) {}
  Task<Result<Blob>> next() override { co_return std::exchange(bytes_, {}); }

 private:
  Blob bytes_;
};

Task<Result<std::unique_ptr<BodyReader>>> open_source(const PlainEnds& ends, ObjectInfo object,
                                                      uint64_t first, uint64_t bytes) {
  if (bytes == 0) co_return std::make_unique<HeldReader>(Blob());
  GetRequest request;
  request.bucket = ends.bucket;
  request.key = object.key;
  request.version = version_to_read(object);
  request.range = RangeSpec{first, first + bytes - 1, std::nullopt};
  Result<GetResult> got = co_await ends.deps.store.get(std::move(request), ends.soon());
  if (!got) co_return source_failure(got.error());
  // Without an id of its own, a version can be replaced between two reads.
  if (got->info.version != object.version)
    co_return fail(ErrorCode::kStale, "the object changed while it was being sent");
  if (got->refused) co_return source_failure(*got->refused);
  co_return std::make_unique<SourceReader>(std::move(got->body));
}

struct RangeDigests {
  Digest md5{DigestKind::kMd5}, sha256{DigestKind::kSha256};
  std::string held;
};

Task<bool> digest_piece(Pool& cpu, std::shared_ptr<RangeDigests> digests, Blob piece) {
  return cpu.run([digests = std::move(digests), piece = std::move(piece)] {
    digests->md5.update(piece.view());
    digests->sha256.update(piece.view());
    return true;
  });
}

}  // namespace

// Tells a version that is gone, and one that cannot be read, from a cluster that cannot answer now.
std::unexpected<Error> source_failure(const Error& error) {
  switch (error.code) {
    case ErrorCode::kNoSuchKey:
    case ErrorCode::kNoSuchVersion:
    case ErrorCode::kDeleteMarker:
      return fail(ErrorCode::kStale, "the object changed while it was being sent");
    case ErrorCode::kCorrupt:
    case ErrorCode::kDenied:
    case ErrorCode::kInvalid:
    case ErrorCode::kNotFound:
      return fail(ErrorCode::kCorrupt,
                  "cannot read the object from the local cluster: " + error.message);
    case ErrorCode::kCancelled:
    case ErrorCode::kOverloaded:
    case ErrorCode::kTimeout:
      return fail(ErrorCode::kOverloaded, "local cluster: " + error.message);
    default: return fail(ErrorCode::kIo, "local cluster: " + error.message);
  }
}

S3Call PlainEnds::call(std::string method, std::string key) const {
  S3Call made;
  made.method = std::move(method);
  made.bucket = there;
  made.key = std::move(key);
  return made;
}

// R2 describes a gzip object as unpacked unless gzip is accepted. If it is accepted, R2 describes
// other objects as packed.
S3Call PlainEnds::head(std::string key, const ObjectInfo& object) const {
  S3Call made = call("HEAD", std::move(key));
  if (object.headers.contains("content-encoding"))
    made.headers.emplace_back("accept-encoding", "gzip");
  return made;
}

TimePoint PlainEnds::soon() const { return deps.runtime.clock.after(kPlainStep); }

Task<Result<DesiredState>> desired_state(const PlainEnds& ends, const Destination& to,
                                         Changed thing) {
  DesiredState desired;
  if (!to.covers(thing.key)) co_return desired;
  const auto head = co_await ends.deps.store.linked().current(ends.bucket, thing.key, ends.soon());
  if (!head) co_return source_failure(head.error());
  const bool walks = thing.why == Changed::Why::kExists;
  if (!*head) {
    // In a bucket without versions, a client's DELETE counts as a delete marker.
    rows::HeadRow marker;
    marker.set_deletion(true);
    const bool by_client = !ends.bucket->has_versions() && thing.deleted;
    if (to.of_removal(thing.key) || (by_client && to.of_version(thing.key, marker)))
      desired.kind = DesiredState::Kind::kAbsent;
    co_return desired;
  }
  const rows::HeadRow& row = **head;
  const rows::LinkRules::Rule* rule = to.of_version(thing.key, row);
  if (!rule || (walks && !is_in_time(*rule, row))) co_return desired;
  desired = desired_state_of(ends, thing.key, row);
  if (!rule->storage_class().empty()) desired.object.storage_class = rule->storage_class();
  co_return desired;
}

DesiredState desired_state_of(const PlainEnds& ends, std::string key,
                              const rows::HeadRow& version) {
  DesiredState desired;
  desired.kind = version.deletion() ? DesiredState::Kind::kAbsent : DesiredState::Kind::kObject;
  desired.object = object_info(*ends.bucket, std::move(key), version);
  desired.imported = !version.imported().empty();
  desired.object.storage_class = "STANDARD";  // few stores have the classes that this one has
  if (!ends.with_locks) desired.object.lock = {};
  leave_out(ends.refused, desired.object);
  return desired;
}

void leave_out(const RefusedHeaders& refused, ObjectInfo& object) {
  if (refuses(refused, kTaggingHeader)) object.tags.clear();
  if (refuses(refused, kRedirectHeader)) object.headers.erase(kRedirectHeader);
}

S3Fields plain_headers(const PlainEnds& ends, const ObjectInfo& object) {
  const HeaderMap fields = shown_fields(object);
  S3Fields headers(fields.begin(), fields.end());
  if (std::string stamp = sent_stamp(object, ends.with_locks); !stamp.empty())
    headers.emplace_back(kStampHeader, std::move(stamp));
  if (object.storage_class != "STANDARD")
    headers.emplace_back("x-amz-storage-class", object.storage_class);
  std::string tags;
  for (const auto& [key, value] : object.tags)
    tags += fmt::format("{}{}={}", tags.empty() ? "" : "&", aws_uri_encode(key, false),
                        aws_uri_encode(value, false));
  if (!tags.empty()) headers.emplace_back(kTaggingHeader, std::move(tags));
  return headers;
}

bool is_same_object(const ObjectInfo& object, const S3Reply& there) {
  const std::string_view length = there.header("content-length");
  if ((length.empty() ? "0" : length) != std::to_string(object.size)) return false;
  if (there.header(kStampHeader).starts_with(source_stamp(object))) return true;
  // Another tool may have copied it.
  if (without_quotes(there.header("etag")) != object.etag) return false;
  HeaderMap fields;
  for (const auto& [name, value] : there.headers)
    if ((name.starts_with(kMetaPrefix) && name != kStampHeader) ||
        std::ranges::count(kContentHeaders, name) > 0)
      fields.emplace(name, value);
  if (!object.headers.contains("content-type")) fields.erase("content-type");  // a default
  return fields == shown_fields(object);
}

bool is_same_version(const ObjectInfo& object, const S3Reply& there) {
  const std::string_view id = there.header("x-amz-version-id");
  if (!id.empty() && id != "null" && id == object.version_id) return true;
  const bool both_null = (id.empty() || id == "null") && object.version_id == "null";
  return is_same_object(object, there) &&
         (both_null || there.header(kStampHeader) == sent_stamp(object, true));
}

bool is_foreign_version(const ObjectInfo& object, const S3Reply& there) {
  const std::string_view id = there.header("x-amz-version-id");
  return !id.empty() && !object.version_id.empty() && id != object.version_id &&
         there.header(kStampHeader).empty();
}

bool are_even(const std::vector<uint64_t>& sizes) {
  return sizes.empty() ||
         (sizes.back() <= sizes[0] && std::all_of(sizes.begin(), sizes.end() - 1,
                                                  [&](uint64_t one) { return one == sizes[0]; }));
}

Task<Result<std::vector<uint64_t>>> plain_parts(const PlainEnds& ends, ObjectInfo object,
                                                bool even) {
  std::vector<uint64_t> sizes;
  if (object.parts > 0 && object.size > 0) {
    const std::optional<std::string> version = version_to_read(object);
    const Result<std::vector<PartInfo>> parts = co_await ends.deps.store.object_parts(
        ends.bucket, object.key, version, 0, kPartNumberMax, ends.soon());
    if (!parts) co_return source_failure(parts.error());
    uint64_t total = 0;
    for (const PartInfo& part : *parts) total += sizes.emplace_back(part.size);
    if (total != object.size)
      co_return fail(ErrorCode::kStale, "the object changed while it was being sent");
    // An imported object may have parts that are too small for other stores.
    const bool too_small = std::any_of(sizes.begin(), sizes.end() - 1,
                                       [](uint64_t one) { return one < kPartBytesMin; });
    if (!too_small && std::ranges::max(sizes) <= kKeptPartBytesMax && (!even || are_even(sizes)))
      co_return sizes;
    sizes.clear();
  }
  if (object.size <= kWholeBytesMax) co_return sizes;
  const uint64_t each =
      std::max(kPartBytesMin, (object.size + kPartNumberMax - 1) / kPartNumberMax);
  for (uint64_t at = 0; at < object.size; at += each)
    sizes.push_back(std::min(each, object.size - at));
  co_return sizes;
}

// Not every store takes signed chunks, but all take the digests of a whole body. Those go in the
// head, so the body is read before it is sent.
Task<Result<S3Reply>> send_range(const PlainEnds& ends, S3Call call, ObjectInfo object,
                                 uint64_t first, uint64_t bytes) {
  CO_TRY(const std::unique_ptr<Throttle::Turn> turn, co_await ends.deps.throttle.turn(bytes));
  if (ends.broken) co_return std::unexpected(*ends.broken);
  CO_TRY(std::unique_ptr<BodyReader> body, co_await open_source(ends, object, first, bytes));
  const auto digests = std::make_shared<RangeDigests>();
  const bool held = bytes <= kHeldBodyBytesMax;
  for (;;) {
    CO_TRY(const Blob piece, co_await body->next());
    if (piece.empty()) break;
    if (held) digests->held += piece.view();
    co_await digest_piece(ends.deps.runtime.cpu, digests, piece);
  }
  body = std::make_unique<HeldReader>(Blob::own(std::move(digests->held)));
  if (!held) {
    CO_TRY(body, co_await open_source(ends, object, first, bytes));
  }
  // A bucket with object lock demands the MD5.
  call.headers.emplace_back("content-md5", base64_encode(digests->md5.finish()));
  call.stream_sha256 = hex_encode(digests->sha256.finish());
  call.stream = ends.deps.throttle.paced(std::move(body));
  call.stream_bytes = bytes;
  Result<S3Reply> reply = co_await ends.client.call(std::move(call));
  if (reply) turn->done();
  if (reply.is(ErrorCode::kTimeout) ||
      (reply.is(ErrorCode::kUnavailable) && refusal_of(reply.error()).status == 0))
    ends.broken = reply.error();
  co_return reply;
}

}  // namespace covey
