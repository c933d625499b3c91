// GetObject and HeadObject: conditions, ranges, parts, response-* overrides.
#include <array>

#include "base/async/cohort.h"
#include "s3gw/http/response.h"
#include "s3gw/ops/acl.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/lifecycle.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"

namespace covey {

// A body on its way to the client, from the second piece on when the first was fetched ahead.
class BodyStream : public HttpStream {
 public:
  BodyStream(Blob first, std::unique_ptr<BodyReader> reader)
      : first_(std::move(first)), reader_(std::move(reader)) {}
  Task<Result<Blob>> next() override {
    if (!first_.empty()) co_return std::exchange(first_, Blob());
    co_return co_await reader_->next();
  }

 private:
  Blob first_;
  std::unique_ptr<BodyReader> reader_;
};

static Result<GetRequest> read_get_request(Call& call) {
  GetRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  TRY(request.version, read_version(call));
  TRY(request.part_number, read_part_number(call));
  request.conditions = read_conditions(call, "");
  TRY(request.client_key, read_client_key(call));
  if (auto range = call.header("range")) request.range = read_range(*range);
  if (request.part_number > 0 && call.header("range"))
    return s3_error(S3Code::kInvalidRequest,
                    "Cannot specify both Range header and partNumber query parameter");
  return request;
}

static void set_version_header(Call& call, HttpResponse& reply, const ObjectInfo& info) {
  const std::string* asked = call.param("versionId");
  set_version(reply, info.version_id.empty() && asked ? *asked : info.version_id);
}

// Says of an object that is refused what the client may need to ask again: its size and parts with
// 416, which one it is with 304 and 412.
static std::unexpected<Error> refuse_read(Call& call, GetResult got) {
  const ObjectInfo& info = got.info;
  HttpResponse known;
  switch (got.refused->code) {
    case ErrorCode::kInvalid: break;  // the client's key: nothing is told of what it would open
    case ErrorCode::kInvalidPart:
      call.error_elements.emplace_back("PartNumberRequested", *call.param("partNumber"));
      call.error_elements.emplace_back("ActualPartCount", std::to_string(std::max(info.parts, 1u)));
      return s3_error(S3Code::kInvalidPartNumber);
    case ErrorCode::kInvalidRange:
      known.set("Content-Range", "bytes */" + std::to_string(info.size));
      call.error_elements.emplace_back("RangeRequested", call.header_or_empty("range"));
      call.error_elements.emplace_back("ActualObjectSize", std::to_string(info.size));
      break;
    default:
      known.set("ETag", quoted_etag(info.etag));
      known.set("Last-Modified", http_date(info.modified));
      set_version_header(call, known, info);
      for (const char* kept : {"cache-control", "expires"})
        if (auto it = info.headers.find(kept); it != info.headers.end())
          known.set(kept, it->second);
  }
  call.error_headers = std::move(known.headers);
  return std::unexpected<Error>(std::move(*got.refused));
}

static Status apply_overrides(Call& call, ObjectInfo& info) {
  static constexpr std::pair<std::string_view, std::string_view> kOverrides[] = {
      {"response-content-type", "content-type"},
      {"response-content-language", "content-language"},
      {"response-expires", "expires"},
      {"response-cache-control", "cache-control"},
      {"response-content-disposition", "content-disposition"},
      {"response-content-encoding", "content-encoding"},
  };
  for (auto& [name, header] : kOverrides) {
    const std::string* value = call.param(name);
    if (!value) continue;
    if (call.who.identity.anonymous)
      return s3_error(
          S3Code::kInvalidRequest,
          "Request specific response headers cannot be used for anonymous GET requests.");
    if (has_control(*value))
      return call.bad_argument("Header values must not contain control characters.",
                               std::string(name), "");
    info.headers[std::string(header)] = *value;
  }
  return {};
}

static void set_range_headers(HttpResponse& reply, const GetResult& got, bool of_part) {
  if (of_part && got.info.parts > 0)
    reply.set("x-amz-mp-parts-count", std::to_string(got.info.parts));
  if (!got.partial) return;
  reply.status = 206;
  uint64_t last = got.length == 0 ? got.first : got.first + got.length - 1;
  reply.set("Content-Range", "bytes " + std::to_string(got.first) + "-" + std::to_string(last) +
                                 "/" + std::to_string(got.info.size));
}

static Task<void> set_replication_status(Call& call, const ObjectInfo& info, HttpResponse& reply) {
  LinkApi* links = call.gateway.settings().links;
  if (!links) co_return;
  const std::string_view status = co_await links->status_of(call, info);
  if (!status.empty()) reply.set("x-amz-replication-status", std::string(status));
}

// A body of one piece leaves with the head, in one write.
static Task<Status> set_body(HttpResponse& reply, std::unique_ptr<BodyReader> reader,
                             uint64_t length) {
  if (length == 0 || !reader) co_return Status();
  CO_TRY(Blob first, co_await reader->next());
  if (first.size() == length) {
    reply.body = std::move(first);
    co_return Status();
  }
  if (first.empty())
    co_return fail(ErrorCode::kCorrupt, "the object's data is shorter than its recorded size");
  reply.content_length = static_cast<int64_t>(length);
  reply.stream = std::make_unique<BodyStream>(std::move(first), std::move(reader));
  co_return Status();
}

static Task<Result<GetResult>> read_object(Call& call, GetRequest&& request) {
  if (call.head()) return call.store().head(std::move(request), call.soon());
  return call.store().get(std::move(request), call.long_after());
}

ReplyTask get_object(Call& call) {
  CO_TRY(auto&& request, read_get_request(call));
  const bool of_part = request.part_number > 0;
  CO_TRY(auto&& got, co_await read_object(call, std::move(request)));
  co_await next_stage();
  CO_TRY_STATUS(check_object(call, got.info));
  if (got.refused) co_return refuse_read(call, std::move(got));
  CO_TRY_STATUS(apply_overrides(call, got.info));
  HttpResponse reply = empty_reply(200);
  set_object_headers(reply, got.info);
  leave_out(call, got.info, reply);
  set_encryption_headers(call, got.info.encryption, reply);
  set_version_header(call, reply, got.info);
  set_expiration_header(call, got.info, reply);
  set_range_headers(reply, got, of_part);
  if (call.bucket->replicates || got.info.replica)
    co_await set_replication_status(call, got.info, reply);
  if (lower(call.header_or_empty("x-amz-checksum-mode")) == "enabled")
    set_checksum_headers(reply, got.checksum);
  if (call.head()) {
    reply.content_length = static_cast<int64_t>(got.length);
    co_return reply;
  }
  CO_TRY_STATUS(co_await set_body(reply, std::move(got.body), got.length));
  co_return reply;
}

}  // namespace covey
