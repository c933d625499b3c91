#include "features/replication/carriers/carriers.h"

#include <fmt/format.h>

#include "features/replication/carriers/plain_carrier.h"
#include "features/replication/core/cluster_carrier.h"
#include "remote/s3_client.h"

namespace covey {
namespace {

// What a store says to a request that it does not know, or takes for the upload of a form.
bool knows_no_links(const Error& error) {
  const S3Refusal refusal = refusal_of(error);
  if (refusal.covey) return refusal.status == 501;
  if (refusal.code == "AuthorizationHeaderMalformed" || refusal.code == "NoSuchBucket" ||
      refusal.code == "RequestTimeout")
    return false;
  for (const int status : {400, 404, 405, 411, 412, 415, 501})
    if (refusal.status == status) return true;
  return false;
}

class HttpLine final : public LinkLine {
 public:
  HttpLine(Runtime runtime, const rows::LinkRow& link) : client_(runtime, remote_of(link)) {}

  Task<Result<std::string>> post(std::string bucket, std::unique_ptr<BodyReader> body,
                                 uint64_t bytes) override {
    S3Call call;
    call.method = "POST";
    call.bucket = std::move(bucket);
    call.query.emplace_back("covey-link", "");
    call.stream = std::move(body);
    call.stream_bytes = bytes;
    Result<S3Reply> reply = co_await client_.call(std::move(call));
    if (reply) co_return std::move(reply->body);
    if (!knows_no_links(reply.error())) co_return fail(reply.code(), reply.error().message);
    co_return fail(
        ErrorCode::kNotImplemented,
        fmt::format(
            "the destination is not a Covey cluster, or its release does not support replication "
            "links. Upgrade it, or use --plain, which works with any S3 store ({})",
            reply.error().message));
  }

  void interrupt() override { client_.interrupt(); }

 private:
  S3Client client_;
};

}  // namespace

CarrierMaker carrier_maker() {
  return [](LinkRef link, CarrierDeps deps) {
    if (link->plain()) return plain_carrier(*link, deps);
    return cluster_carrier(std::make_unique<HttpLine>(deps.runtime, *link), deps);
  };
}

}  // namespace covey
