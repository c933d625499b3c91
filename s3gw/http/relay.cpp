#include "s3gw/http/relay.h"

#include <deque>
#include <optional>
#include <type_traits>

#include "s3gw/http/connection.h"
#include "s3gw/http/response.h"

namespace covey {
namespace {

// A body up to this size goes along with its request, as far as it has arrived.
constexpr int64_t kBodyAlongBytesMax = 64 * kKiB;

using BodyState = HttpConnection::BodyState;

template <class T>
Task<void> finish_across(Task<T> task, std::optional<T>& result, Loop& back,
                         std::coroutine_handle<> waiter) {
  result.emplace(co_await std::move(task));
  back.post([waiter] { waiter.resume(); });
}

// Runs `task`, which has not begun, on the other loop. A running task cannot change its thread.
template <class T>
Task<T> run_across(Loop& here, HttpRelay::Side there, Task<T> task) {
  struct Awaiter {
    Loop& here;
    HttpRelay::Side& there;
    Task<T>& task;
    std::optional<T>& result;
    bool await_ready() noexcept { return false; }
    void await_suspend(std::coroutine_handle<> waiter) {
      there.loop.post([this, waiter] {
        there.scope.spawn(finish_across(std::move(task), result, here, waiter));
      });
    }
    void await_resume() noexcept {}
  };
  std::optional<T> result;
  Awaiter awaiter{here, there, task, result};
  co_await awaiter;
  co_return std::move(*result);
}

}  // namespace

// The body as the handler reads it. Each visit to the connection brings all that has arrived.
class HttpRelay::Body final : public HttpBody {
 public:
  Body(HttpRelay& relay, std::shared_ptr<HttpConnection> connection, HttpBody& source)
      : relay_(relay), connection_(std::move(connection)), source_(source) {}

  Task<Result<Blob>> next(size_t max_bytes) override {
    if (pieces_.empty() && !ended_) {
      CO_TRY_STATUS(co_await run_across(relay_.home_.loop, relay_.here_, take(max_bytes)));
    }
    if (pieces_.empty()) co_return Blob();
    Blob piece = std::move(pieces_.front());
    pieces_.pop_front();
    if (piece.size() > max_bytes) pieces_.push_front(piece.slice(max_bytes));
    co_return piece.slice(0, max_bytes);
  }
  bool ending() const override { return source_.ending(); }
  void limit_read_ahead(bool on) override { limited_ = on; }

  // On the connection's loop. Waits for the first piece only.
  Task<Status> take(size_t max_bytes) {
    source_.limit_read_ahead(limited_);
    size_t taken = 0;
    do {
      CO_TRY(Blob piece, co_await source_.next(max_bytes - taken));
      taken += piece.size();
      if (!piece.empty()) pieces_.push_back(std::move(piece));
    } while (taken < max_bytes && connection_->body_state() == BodyState::kReady);
    ended_ = connection_->body_state() == BodyState::kTaken;
    co_return Status();
  }

 private:
  HttpRelay& relay_;
  std::shared_ptr<HttpConnection> connection_;
  HttpBody& source_;
  std::deque<Blob> pieces_;
  bool ended_ = false, limited_ = false;
};

// One request and what of its answer belongs to the home. It is destroyed there.
struct HttpRelay::Exchange {
  HttpRequest request;
  std::optional<Body> body;
  std::unique_ptr<HttpStream> stream;
  std::optional<Result<Blob>> first_piece;
  std::unique_ptr<HttpReport> report;
  HttpCounter* counter = nullptr;
  std::optional<HttpTransfer> transfer;

  void keep(HttpResponse& response) {
    stream = std::move(response.stream);
    report = std::move(response.report);
    counter = std::exchange(response.counter, nullptr);
  }
  Task<Result<Blob>> next_piece() { co_return co_await stream->next(); }
  ~Exchange() {
    stream.reset();
    if (transfer && counter) counter->count(*transfer);
    if (transfer && report) report->sent(*transfer);
  }
};

class HttpRelay::Stream final : public HttpStream {
 public:
  Stream(HttpRelay& relay, std::shared_ptr<Exchange> exchange)
      : relay_(relay), exchange_(std::move(exchange)) {}
  Task<Result<Blob>> next() override {
    if (auto first = std::exchange(exchange_->first_piece, std::nullopt))
      co_return std::move(*first);
    co_return co_await run_across(relay_.here_.loop, relay_.home_, exchange_->next_piece());
  }

 private:
  HttpRelay& relay_;
  std::shared_ptr<Exchange> exchange_;
};

class HttpRelay::Report final : public HttpReport {
 public:
  explicit Report(std::shared_ptr<Exchange> exchange) : exchange_(std::move(exchange)) {}
  void sent(const HttpTransfer& transfer) override { exchange_->transfer = transfer; }

 private:
  std::shared_ptr<Exchange> exchange_;
};

std::shared_ptr<HttpRelay::Exchange> HttpRelay::begin(const HttpRequest& request) {
  auto end_at_home = [&home = home_.loop](Exchange* ended) {
    home.post([ended] { delete ended; });
  };
  std::shared_ptr<Exchange> exchange(new Exchange, end_at_home);
  exchange->request = request;
  exchange->request.body = nullptr;
  return exchange;
}

Task<HttpResponse> HttpRelay::handle(HttpConnection& connection, const HttpRequest& request) {
  std::shared_ptr<Exchange> exchange = begin(request);
  Body& body = exchange->body.emplace(*this, connection.shared_from_this(), *request.body);
  exchange->request.body = &body;
  if (prepare_) prepare_(exchange->request);
  // An error comes again when the handler reads.
  if (!request.chunked && request.content_length <= kBodyAlongBytesMax &&
      connection.body_state() != BodyState::kAwaited)
    (void)co_await body.take(kBodyAlongBytesMax);
  HttpResponse response = co_await run_across(here_.loop, home_, handle_at_home(*exchange));
  co_return bring_here(std::move(response), std::move(exchange));
}

Task<HttpResponse> HttpRelay::handle_at_home(Exchange& exchange) {
  HttpResponse response = co_await handler_.handle(exchange.request);
  exchange.keep(response);
  // The connection would ask for it before it sends the head.
  if (exchange.stream && exchange.request.method != "HEAD" && !is_bodyless(response.status))
    exchange.first_piece = co_await exchange.stream->next();
  co_return response;
}

Task<HttpResponse> HttpRelay::refuse(const HttpRequest& request, int status, std::string why) {
  std::shared_ptr<Exchange> exchange = begin(request);
  HttpResponse response =
      co_await run_across(here_.loop, home_, refuse_at_home(*exchange, status, std::move(why)));
  co_return bring_here(std::move(response), std::move(exchange));
}

Task<HttpResponse> HttpRelay::refuse_at_home(Exchange& exchange, int status, std::string why) {
  HttpResponse response = handler_.refuse(exchange.request, status, why);
  exchange.keep(response);
  co_return response;
}

HttpResponse HttpRelay::bring_here(HttpResponse response, std::shared_ptr<Exchange> exchange) {
  if (exchange->stream) response.stream = std::make_unique<Stream>(*this, exchange);
  response.report = std::make_unique<Report>(std::move(exchange));
  return response;
}

}  // namespace covey
