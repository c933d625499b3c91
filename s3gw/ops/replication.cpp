// The operations about links. features/replication does the work; without it there are no rules.
#include "base/core/limits.h"
#include "s3gw/ops/reply.h"
#include "s3gw/xml/shape.h"

namespace covey {

static std::unexpected<Error> no_links() {
  return s3_error(S3Code::kNotImplemented, "This gateway does not support replication.");
}

ReplyTask get_bucket_replication(Call& call) {
  if (LinkApi* links = call.gateway.settings().links) co_return co_await links->get_rules(call);
  co_return s3_error(S3Code::kReplicationConfigurationNotFoundError);
}

ReplyTask put_bucket_replication(Call& call) {
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  LinkApi* links = call.gateway.settings().links;
  if (!links) co_return no_links();
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  CO_TRY(XmlNode document, parse_xml(body));
  CO_TRY_STATUS(check_shape(document, "ReplicationConfiguration(*)"));
  co_return co_await links->put_rules(call, document);
}

ReplyTask delete_bucket_replication(Call& call) {
  if (LinkApi* links = call.gateway.settings().links) co_return co_await links->delete_rules(call);
  co_return empty_reply(204);
}

ReplyTask replicate_objects(Call& call) {
  LinkApi* links = call.gateway.settings().links;
  if (!links) co_return no_links();
  co_return co_await links->receive_objects(call);
}

}  // namespace covey
