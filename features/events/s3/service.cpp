#include "features/events/s3/service.h"

#include "features/events/s3/configuration.h"
#include "features/events/s3/listen.h"
#include "features/events/s3/sqs.h"
#include "features/events/s3/sqs_wire.h"

namespace covey {
namespace {

class EventRoutes final : public EventApi {
 public:
  explicit EventRoutes(Events& events) : events_(events) {}

  ReplyTask get_rules(Call& call) override { return get_event_rules(call, events_); }
  ReplyTask put_rules(Call& call, const XmlNode& document) override {
    return put_event_rules(call, events_, document);
  }
  ReplyTask listen(Call& call) override { return begin_listening(call, events_, listeners_); }
  ReplyTask serve(Call& call) override { return serve_sqs(call, events_); }
  HttpResponse refuse(Call& call, const Error& error) override { return sqs_refusal(call, error); }

 private:
  Events& events_;
  size_t listeners_ = 0;
};

}  // namespace

std::unique_ptr<EventApi> make_event_api(Events& events) {
  return std::make_unique<EventRoutes>(events);
}

}  // namespace covey
