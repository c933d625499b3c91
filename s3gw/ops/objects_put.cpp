// PutObject. With x-amz-copy-source it is CopyObject (copy.cpp).
#include "base/core/limits.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/lifecycle.h"
#include "s3gw/ops/reply.h"
#include "store/objects/model/checksum.h"

namespace covey {

static Status check_size(Call& call, const BodySource& body) {
  if (body.declared_bytes() <= static_cast<int64_t>(kPutBytesMax)) return {};
  call.error_elements.emplace_back("ProposedSize", std::to_string(body.declared_bytes()));
  call.error_elements.emplace_back("MaxSizeAllowed", std::to_string(kPutBytesMax));
  return s3_error(S3Code::kEntityTooLarge);
}

ReplyTask put_object(Call& call) {
  if (call.header("x-amz-copy-source")) co_return co_await copy_object(call);
  PutRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  CO_TRY(request.attributes, read_attributes(call));
  CO_TRY(request.client_key, read_client_key(call));
  request.conditions = read_write_conditions(call);
  ChecksumPlan plan{std::string(kDefaultChecksum)};
  CO_TRY(auto body, open_body(call.http, call.who, std::move(plan), call.gateway.hashing()));
  CO_TRY_STATUS(check_size(call, *body));
  CO_TRY(const ObjectInfo& made,
         co_await call.store().put(std::move(request), *body, call.long_after()));
  HttpResponse reply = empty_reply(200);
  reply.set("ETag", quoted_etag(made.etag));
  set_checksum_headers(reply, made.checksum);
  set_made_version(reply, made);
  set_encryption_headers(call, made.encryption, reply);
  set_expiration_header(call, made, reply);
  co_return reply;
}

ReplyTask put_archive(Call& call) { return call.gateway.settings().extract_archive(call); }

}  // namespace covey
