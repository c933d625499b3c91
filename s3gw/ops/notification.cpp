// The operations about events. features/events does the work; without it there are no rules.
#include "base/core/limits.h"
#include "s3gw/ops/reply.h"
#include "s3gw/xml/shape.h"

namespace covey {

static std::unexpected<Error> no_events() {
  return s3_error(S3Code::kNotImplemented, "This gateway does not support event notifications.");
}

ReplyTask get_bucket_notification(Call& call) {
  if (EventApi* events = call.gateway.settings().events) co_return co_await events->get_rules(call);
  co_return xml_reply(XmlWriter("NotificationConfiguration").take());
}

ReplyTask put_bucket_notification(Call& call) {
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  CO_TRY(XmlNode document, parse_xml(body));
  CO_TRY_STATUS(check_shape(document, "NotificationConfiguration(*)"));
  if (EventApi* events = call.gateway.settings().events)
    co_return co_await events->put_rules(call, document);
  if (!document.children.empty()) co_return no_events();
  co_return empty_reply(200);
}

ReplyTask listen_to_events(Call& call) {
  if (EventApi* events = call.gateway.settings().events) co_return co_await events->listen(call);
  co_return no_events();
}

}  // namespace covey
