// CopyObject: within the store, no byte moves through the gateway.
#include "s3gw/auth/checksum_headers.h"
#include "s3gw/ops/deeds.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/lifecycle.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/refusal.h"
#include "store/objects/versions/version_name.h"

namespace covey {

static constexpr const char* kRedirect = "x-amz-website-redirect-location";

// COPY (false) or REPLACE (true).
static Result<bool> read_directive(Call& call, std::string name) {
  std::string value = call.header_or_empty(name);
  if (value.empty() || value == "COPY") return false;
  if (value == "REPLACE") return true;
  return call.bad_argument("The value of " + name + " must be COPY or REPLACE.", name, value);
}

static AccessRequest wish_of_source(const Call& call, Asks asks, const CopySource& source) {
  AccessRequest wish;
  wish.asks = questions_about(call, asks, source.key, source.version);
  wish.bucket = source.bucket;
  wish.expected_owner_header = "x-amz-source-expected-bucket-owner";
  wish.asker = asker_of_source(call);
  return wish;
}

Task<Result<OpenBucket>> open_source(Call& call, CopySource source) {
  if (source.version && !parse_version(*source.version)) {
    const bool old = co_await may_have_old_id(call, source.bucket, *source.version);
    if (!old)
      co_return call.bad_argument("Invalid version id specified", "x-amz-copy-source",
                                  *source.version);
  }
  AccessRequest wish = wish_of_source(call, Asks::kSource, source);
  auto bucket = co_await open_bucket(call, std::move(wish));
  if (!bucket) co_return std::unexpected<Error>(copy_source_error(std::move(bucket).error()));
  co_return bucket;
}

static Result<CopyRequest> read_copy_request(Call& call, CopySource source) {
  TRY(bool replace, read_directive(call, "x-amz-metadata-directive"));
  TRY(bool replace_tags, read_directive(call, "x-amz-tagging-directive"));
  TRY(ObjectAttributes attributes, read_attributes(call));
  bool same = source.bucket == call.bucket_name && source.key == call.key && !source.version;
  if (same && attributes.encryption.kind == Encryption::Kind::kNone && !replace &&
      !call.header("x-amz-storage-class") && !call.header(kRedirect) && !replace_tags)
    return s3_error(S3Code::kInvalidRequest,
                    "This copy request is illegal because it is trying to copy an object to itself "
                    "without changing the object's metadata, storage class, website redirect "
                    "location or encryption attributes.");
  CopyRequest request;
  request.source_key = std::move(source.key);
  request.source_version = std::move(source.version);
  request.source_conditions = read_conditions(call, "x-amz-copy-source-");
  request.bucket = call.bucket;
  request.key = call.key;
  request.conditions = read_write_conditions(call);
  if (auto algorithm = call.header("x-amz-checksum-algorithm"); algorithm && !algorithm->empty()) {
    TRY(const ChecksumAlgorithm* known, read_checksum_algorithm(*algorithm));
    request.checksum_algorithm = known->name;
  }
  request.owner = attributes.owner;
  request.storage_class = attributes.storage_class;
  request.acl = attributes.acl;
  request.lock = attributes.lock;
  request.encryption = attributes.encryption;
  TRY(request.client_key, read_client_key(call));
  TRY(request.source_client_key, read_client_key(call, "x-amz-copy-source-"));
  if (replace_tags) request.replace_tags = attributes.tags;
  if (replace) {
    attributes.tags.clear();
    request.replace = std::move(attributes);
  }
  return request;
}

// A redirect belongs to one object: the copy gets the request's, or none. Beside what is kept of
// the source the store takes none, so that is read first, and must be the same object's.
static Task<Status> keep_all_but_redirect(Call& call, CopyRequest& request) {
  const auto redirect = call.header(kRedirect);
  if (!redirect || request.replace) co_return Status();
  GetRequest look;
  look.bucket = request.source_bucket;
  look.key = request.source_key;
  look.version = request.source_version;
  look.client_key = request.source_client_key;
  auto got = co_await call.store().head(std::move(look), call.soon());
  if (!got) co_return std::unexpected<Error>(copy_source_error(std::move(got).error()));
  if (got->refused) co_return std::unexpected<Error>(copy_source_error(std::move(*got->refused)));
  ObjectAttributes kept;
  kept.headers = std::move(got->info.headers);
  kept.headers[kRedirect] = *redirect;
  kept.user_metadata = std::move(got->info.user_metadata);
  request.replace = std::move(kept);
  if (request.source_conditions.if_match.empty())
    request.source_conditions.if_match.push_back(std::move(got->info.etag));
  co_return Status();
}

// Tags come along with the object: a copy is no way around the right to read or to set them. What
// is simpler than a policy gives these rights together with those to read and to write.
static Task<Status> check_copied_tags(Call& call, CopyRequest& request) {
  const BucketState &source = *request.source_bucket, &target = *call.bucket;
  const bool by_policy =
      call.asker->policies || call.asker->limits || source.policy || target.policy;
  if (request.replace_tags || !by_policy) co_return Status();
  GetRequest look;
  look.bucket = request.source_bucket;
  look.key = request.source_key;
  look.version = request.source_version;
  auto got = co_await call.store().head(std::move(look), call.soon());
  if (!got) co_return std::unexpected<Error>(copy_source_error(std::move(got).error()));
  if (got->info.tags.empty()) co_return Status();
  // Asked as requests of their own: either right may have been given a moment ago.
  const CopySource from{source.name, request.source_key, request.source_version};
  AccessRequest read = wish_of_source(call, Asks::kSourceTags, from);
  CO_TRY(OpenBucket readable, co_await open_bucket(call, std::move(read)));
  // Conditions see the copied tags as if the request had sent them.
  tell_tags(call, std::move(got->info.tags));
  CO_TRY_STATUS(co_await authorize(call));
  request.bucket = call.bucket;
  co_return Status();
}

ReplyTask copy_object(Call& call) {
  CO_TRY(CopySource from, read_copy_source(call));
  CO_TRY(CopyRequest request, read_copy_request(call, from));
  CO_TRY(request.source_bucket, co_await open_source(call, from));
  CO_TRY_STATUS(co_await check_copied_tags(call, request));
  CO_TRY_STATUS(co_await keep_all_but_redirect(call, request));
  ObjectDeed taken;
  taken.bucket = request.source_bucket, taken.key = from.key;
  taken.copy = call.bucket_name + "/" + call.key;
  CO_TRY(ObjectInfo copied, co_await call.store().copy(std::move(request), call.long_after()));
  taken.version_id = copied.copied_version_id, taken.bytes = copied.size;
  tell_deed(call, std::move(taken));
  XmlWriter xml("CopyObjectResult");
  xml.element("ETag", quoted_etag(copied.etag));
  xml.raw_element("LastModified", iso8601(copied.modified));
  write_checksum(xml, copied.checksum, true);
  HttpResponse reply = xml_reply(xml.take());
  set_made_version(reply, copied);
  set_encryption_headers(call, copied.encryption, reply);
  if (!copied.copied_version_id.empty())
    reply.set("x-amz-copy-source-version-id", copied.copied_version_id);
  set_expiration_header(call, copied, reply);
  co_return reply;
}

}  // namespace covey
