#include "features/import/source/old_reads.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/together.h"
#include "base/core/ids.h"
#include "base/core/limits.h"
#include "features/import/source/old_errors.h"
#include "features/import/source/old_headers.h"
#include "features/import/source/old_listing.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/xml.h"
#include "store/objects/model/digest.h"
#include "store/objects/model/encryption.h"

namespace covey {
namespace {

constexpr uint32_t kPartsAskedAtOnce = 8;
constexpr size_t kTaggingBytesMax = 256 * kKiB;

std::unexpected<Error> changed_there() {
  return fail(ErrorCode::kStale, "the object has changed in the source store");
}

bool looks_like_md5(std::string_view etag) {
  return etag.size() == 32 && etag.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// Whether the ETag says that this is not the body. A body of one part has the MD5 of its MD5.
bool contradicts_etag(const OldName& name, const OldObject& object) {
  const std::string md5 = digest(DigestKind::kMd5, *object.body);
  if (hides_etag(from_message(object.row.encryption())) ||
      !looks_like_md5(name.etag.substr(0, name.etag.find('-'))))
    return false;
  if (object.row.parts() == 1)
    return !name.etag.starts_with(hex_encode(digest(DigestKind::kMd5, md5)));
  return looks_like_md5(name.etag) && name.etag != hex_encode(md5);
}

std::optional<uint64_t> sent_length(const S3Reply& reply) {
  return parse_number(reply.header("content-length"));
}

S3Call call_for_version(const OldName& name) {
  S3Call call;
  call.bucket = name.bucket;
  call.key = name.key;
  if (!name.version.empty()) call.query.emplace_back("versionId", name.version);
  return call;
}

// A body that ends early or late is an error, never a shorter or longer one.
class OldBody final : public BodyReader {
 public:
  OldBody(std::unique_ptr<BodyReader> body, uint64_t bytes)
      : body_(std::move(body)), left_(bytes) {}

  Task<Result<Blob>> next() override {
    Result<Blob> piece = co_await body_->next();
    if (!piece) co_return old_failure(piece.error());
    if (piece->size() > left_ || (piece->empty() && left_ > 0))
      co_return fail(ErrorCode::kInvalid,
                     "the size of the data sent by the source store differs from the listed size");
    left_ -= piece->size();
    co_return piece;
  }

 private:
  const std::unique_ptr<BodyReader> body_;
  uint64_t left_;
};

Task<Result<std::string>> read_small_body(BodyReader& body) {
  for (std::string all;;) {
    const Result<Blob> piece = co_await body.next();
    if (!piece) co_return old_failure(piece.error());
    if (piece->empty()) co_return all;
    all += piece->view();
    if (all.size() > kInlineBytesMax)
      co_return fail(ErrorCode::kInvalid, "the source store sent more data than the listed size");
  }
}

}  // namespace

Task<Result<S3Reply>> OldReads::send_accepting(const Reading& reading, bool if_match,
                                               const char* encoding) {
  S3Call call = call_for_version(reading.name);
  if (reading.head) call.method = "HEAD";
  call.query.insert(call.query.end(), reading.query.begin(), reading.query.end());
  call.headers = reading.headers;
  call.headers.emplace_back("accept-encoding", encoding);
  if (if_match && !reading.name.etag.empty() && !has_control(reading.name.etag))
    call.headers.emplace_back("if-match", fmt::format("\"{}\"", reading.name.etag));
  return client_.open(std::move(call));
}

// R2 and Google unpack a gzip object unless gzip is accepted. If it is accepted, R2 and many
// proxies pack other objects and errors on the way. The length tells which answer has the stored
// bytes.
Task<Result<S3Reply>> OldReads::send(Reading reading, bool if_match) {
  Result<S3Reply> first = co_await send_accepting(reading, if_match, "gzip");
  bool may_be_packed = false;
  if (first) {
    may_be_packed = reading.bytes && sent_length(*first) != reading.bytes &&
                    (!sent_length(*first) || !first->header("content-encoding").empty());
  } else {
    const S3Refusal refusal = refusal_of(first.error());
    may_be_packed = !reading.head && refusal.status != 0 && refusal.code.empty();
  }
  if (!may_be_packed) co_return first;
  Result<S3Reply> second = co_await send_accepting(reading, if_match, "identity");
  if (!first || !second || sent_length(*second) == reading.bytes) co_return second;
  // Neither has the length, as behind a proxy that sends chunks. A changed body has a weak ETag.
  if (first->header("etag").starts_with("W/")) co_return second;
  co_return first;
}

Task<std::unexpected<Error>> OldReads::explain(Reading reading, Error error) {
  // The answer to a HEAD has no words.
  if (reading.head && refusal_of(error).status != 0) {
    reading.head = false;
    const Result<S3Reply> again = co_await send(reading, false);
    if (again) co_return fail(ErrorCode::kUnavailable, old_failure(error).error().message);
    error = again.error();
  }
  const S3Refusal refusal = refusal_of(error);
  if (refusal.code == "MethodNotAllowed") co_return changed_there();  // a delete marker
  if (refusal.status == 400 && lower(error.message).find("encrypt") != std::string::npos)
    co_return fail(ErrorCode::kInvalid,
                   "the object is encrypted with a customer-provided key (SSE-C); copy it with a "
                   "client that has the key");
  Error failure = old_failure(error).error();
  // One damaged object must not look like a store that is down, or the import would wait for ever.
  if (refusal.status == 500 || refusal.code == "SlowDownRead") {
    OldListing listing(client_, minio_, reading.name.bucket, !reading.name.version.empty());
    const Result<OldKey> listed = co_await listing.look_up(reading.name.key);
    if (listed) failure.code = ErrorCode::kInvalid;
  }
  co_return std::unexpected(std::move(failure));
}

// Some stores list another ETag than they send. The listing then tells whether it is still the same
// version, and it is asked after the answer has begun.
Task<Result<S3Reply>> OldReads::read_despite_etag(Reading reading) {
  const OldName& name = reading.name;
  Result<S3Reply> reply = co_await send(reading, false);
  if (!reply) co_return co_await explain(reading, reply.error());
  const std::string_view sent = unquote_etag(reply->header("etag"));
  // SeaweedFS holds If-Match against the current version, whichever one is asked for.
  if (sent == name.etag) co_return reply;
  if (!minio_ && looks_like_md5(name.etag) && looks_like_md5(sent)) co_return changed_there();
  OldListing listing(client_, minio_, name.bucket, !name.version.empty());
  CO_TRY(const OldKey listed, co_await listing.look_up(name.key));
  for (const OldVersion& version : listed.versions)
    if (version.id == (name.version == "null" ? "" : name.version) && version.etag == name.etag)
      co_return reply;
  co_return changed_there();
}

Task<Result<S3Reply>> OldReads::read(Reading reading) {
  Result<S3Reply> reply = co_await send(reading, true);
  if (!reply && !reply.is(ErrorCode::kPreconditionFailed))
    co_return co_await explain(reading, reply.error());
  if (reply && unquote_etag(reply->header("etag")) == reading.name.etag) co_return reply;
  co_return co_await read_despite_etag(std::move(reading));
}

Task<Status> OldReads::add_tags(OldName name, const S3Reply& head, rows::HeadRow& row) {
  const std::optional<uint64_t> count = parse_number(head.header("x-amz-tagging-count"));
  // Not every store counts the tags in the answer to a HEAD.
  if (count ? *count == row.tags().size() : minio_ || !has_tags_) co_return Status();
  S3Call call = call_for_version(name);
  call.query.emplace_back("tagging", "");
  call.answer_bytes_max = kTaggingBytesMax;
  const Result<S3Reply> reply = co_await client_.call(std::move(call));
  if (!reply && !count) {
    if (is_unknown_there(reply.error())) has_tags_ = false;
    // SeaweedFS has no tags for a folder, and says so as if there were no such key.
    if (!has_tags_ || (name.key.ends_with('/') && refusal_of(reply.error()).status == 404))
      co_return Status();
  }
  if (!reply && refusal_of(reply.error()).code == "AccessDenied")
    co_return fail(ErrorCode::kInvalid,
                   "the access key is not allowed to read the object's tags; grant "
                   "s3:GetObjectTagging and s3:GetObjectVersionTagging in the source store");
  if (!reply && !reply.is(ErrorCode::kTooLarge)) co_return old_failure(reply.error());
  const XmlNode document = parse_xml(reply ? trim_space(reply->body) : "").value_or(XmlNode());
  // A store that does not know the question sends the object.
  if (document.name != "Tagging" && count)
    co_return fail(ErrorCode::kInvalid, "the source store did not return the object's tags");
  row.clear_tags();
  const XmlNode* tags = document.name == "Tagging" ? document.child("TagSet") : nullptr;
  for (size_t i = 0; tags && i < tags->children.size(); ++i) {
    const XmlNode *key = tags->children[i].child("Key"), *value = tags->children[i].child("Value");
    if (key) (*row.mutable_tags())[key->text] = value ? value->text : "";
  }
  co_return Status();
}

Task<Result<OldObject>> OldReads::describe(OldName name, bool with_body) {
  Reading reading;
  reading.name = name;
  reading.head = !with_body;
  reading.bytes = name.size;
  reading.headers.emplace_back("x-amz-checksum-mode", "ENABLED");
  if (minio_) reading.headers.emplace_back("x-amz-tagging-directive", "ACCESS");  // in the answer
  CO_TRY(const S3Reply reply, co_await read(std::move(reading)));
  OldObject object;
  CO_TRY(object.row, row_of_old_headers(reply, name.etag, minio_));
  if (with_body) {
    CO_TRY(object.body, co_await read_small_body(*reply.stream));
    // It comes as a far body then, which is read again and named if it still does not fit.
    if (name.size > 0 && object.body->size() == name.size && contradicts_etag(name, object))
      object.body.reset();
  }
  CO_TRY_STATUS(co_await add_tags(name, reply, object.row));
  co_return object;
}

Task<Result<std::unique_ptr<BodyReader>>> OldReads::open(OldName name, uint64_t first,
                                                         uint64_t length) {
  Reading reading;
  reading.name = std::move(name);
  reading.bytes = length;
  reading.headers.emplace_back("range", fmt::format("bytes={}-{}", first, first + length - 1));
  CO_TRY(S3Reply reply, co_await read(std::move(reading)));
  const std::optional<SentRange> range = sent_range(reply);
  const bool fits = range ? range->first == first && range->bytes == length
                          : first == 0 && sent_length(reply) == length;
  if (!fits)
    co_return fail(ErrorCode::kInvalid,
                   "the source store did not return the requested byte range; it may be "
                   "decompressing the object or listing the wrong size");
  co_return std::make_unique<OldBody>(std::move(reply.stream), length);
}

Task<Result<std::optional<uint64_t>>> OldReads::part_size(OldName name, uint32_t number,
                                                          bool head) {
  Reading reading;
  reading.name = std::move(name);
  reading.head = head;
  reading.query.emplace_back("partNumber", std::to_string(number));
  const Result<S3Reply> reply = co_await send(reading, false);
  if (!reply) {
    const int status = refusal_of(reply.error()).status;
    if (status == 400 || status == 416 || status == 501) co_return std::nullopt;
    co_return co_await explain(reading, reply.error());
  }
  const std::optional<SentRange> range = sent_range(*reply);
  if (!range || unquote_etag(reply->header("etag")) != reading.name.etag) co_return std::nullopt;
  co_return range->bytes;
}

Task<Result<std::vector<uint64_t>>> OldReads::part_sizes(OldName name, uint32_t parts) {
  std::vector<uint64_t> sizes;
  if (parts == 0 || parts > kPartNumberMax) co_return sizes;
  // SeaweedFS tells a part only in the answer to a GET, whose body is then left unread.
  CO_TRY(const std::optional<uint64_t> first, co_await part_size(name, 1, true));
  if (first) sizes.push_back(*first);
  while (sizes.size() < parts) {
    std::vector<Task<Result<std::optional<uint64_t>>>> asked;
    for (size_t at = sizes.size(); at < parts && asked.size() < kPartsAskedAtOnce; ++at)
      asked.push_back(part_size(name, uint32_t(at + 1), first.has_value()));
    CO_TRY(const auto told, co_await together(std::move(asked)));
    for (const std::optional<uint64_t>& size : told) {
      if (!size) co_return std::vector<uint64_t>();
      sizes.push_back(*size);
    }
  }
  co_return sizes;
}

}  // namespace covey
