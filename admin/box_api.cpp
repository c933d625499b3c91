#include "admin/box_api.h"

#include "admin/reply.h"

namespace covey {

Task<HttpResponse> BoxApi::show() {
  auto box = sources_.box();
  if (!box) co_return error_reply(box.error());
  co_return reply(200, *box);
}

Task<HttpResponse> BoxApi::join(Json wish) {
  Status begun = sources_.join(wish);
  if (!begun) co_return error_reply(begun.error());
  co_return reply(200, Json::object());
}

Task<HttpResponse> BoxApi::reload() {
  auto done = sources_.reload();
  if (!done) co_return error_reply(done.error());
  co_return reply(200, *done);
}

Task<HttpResponse> BoxApi::examine() {
  Json found = co_await sources_.examine();
  co_return reply(200, found);
}

}  // namespace covey
