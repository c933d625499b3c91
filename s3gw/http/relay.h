// HttpRelay: lets connections on one loop use a handler that lives on another, its *home*.
//
// The handler gets a copy of the request. Only the home runs the handler, its streams and its
// reports. Only the connection's loop touches the socket.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/async/loop.h"
#include "base/async/scope.h"
#include "s3gw/http/http.h"

namespace covey {

class HttpConnection;

class HttpRelay {
 public:
  // Does on the connection's loop what needs nothing but the request.
  using Prepare = std::function<void(HttpRequest&)>;
  // A loop, and the scope of the tasks that the other loop starts there. The owner joins both
  // scopes before the relay is destroyed.
  struct Side {
    Loop& loop;
    Scope& scope;
  };
  HttpRelay(Side here, Side home, HttpHandler& handler, Prepare prepare)
      : here_(here), home_(home), handler_(handler), prepare_(std::move(prepare)) {}

  // As those of HttpHandler, on the connection's loop.
  Task<HttpResponse> handle(HttpConnection& connection, const HttpRequest& request);
  Task<HttpResponse> refuse(const HttpRequest& request, int status, std::string why);

 private:
  class Body;
  class Stream;
  class Report;
  struct Exchange;

  std::shared_ptr<Exchange> begin(const HttpRequest& request);
  Task<HttpResponse> handle_at_home(Exchange& exchange);
  Task<HttpResponse> refuse_at_home(Exchange& exchange, int status, std::string why);
  HttpResponse bring_here(HttpResponse response, std::shared_ptr<Exchange> exchange);

  Side here_, home_;
  HttpHandler& handler_;
  Prepare prepare_;
};

}  // namespace covey
