#include "remote/http_client.h"

#include "base/async/event.h"
#include "base/os/uv_loop.h"

namespace covey {
namespace {

constexpr size_t kIdleConnectionsMax = 64;
// Less than servers keep a connection, so that few are closed just as a request begins.
constexpr Duration kIdleConnectionKept = std::chrono::seconds(15);

}  // namespace

// One request and its answer. As a reader it gives the answer's body.
class HttpClient::Exchange final : public BodyReader {
 public:
  Exchange(HttpClient& client, std::string origin)
      : client_(client), origin_(std::move(origin)), connection_(client.take(origin_)) {}

  Task<Result<HttpReply>> begin(HttpCall call, std::unique_ptr<BodyReader> stream) {
    const uint64_t body_bytes = call.body.size() + call.stream_bytes;
    CO_TRY_STATUS(connection_->start(std::move(call)));
    auto poll = std::make_unique<uv_poll_t>();
    if (const int failed = uv_poll_init(UvLoop::current()->uv(), poll.get(), connection_->fd()))
      co_return fail(ErrorCode::kUnavailable, uv_strerror(failed));
    poll_.reset(poll.release());
    HttpReply& reply = connection_->reply();
    while (reply.status == 0) {
      if (connection_->wants_piece() && !connection_->result()) {
        CO_TRY(Blob piece, co_await stream->next());
        connection_->give_piece(std::move(piece));
      }
      CO_TRY_STATUS(co_await advance());
    }
    sent_all_ = connection_->sent_body_bytes() >= body_bytes;
    if (!sent_all_ && reply.status / 100 == 2)
      co_return fail(ErrorCode::kUnavailable,
                     "the remote store responded before it had received the entire request body");
    HttpReply head{reply.status, std::move(reply.headers)};
    co_return head;
  }

  Task<Result<Blob>> next() override {
    if (!connection_) co_return Blob();
    connection_->reset_stall();
    while (connection_->reply().body.empty() && !is_complete()) {
      CO_TRY_STATUS(co_await advance());
    }
    Blob piece = Blob::own(std::exchange(connection_->reply().body, {}));
    if (is_complete() && sent_all_) {
      poll_.reset();
      client_.keep(origin_, std::move(connection_));
    }
    co_return piece;
  }

 private:
  bool is_complete() const { return connection_->result() && *connection_->result(); }

  // One step. Its failure is returned by the next call, after what had arrived before it.
  Task<Status> advance() {
    if (connection_->result()) {
      client_.idle_.clear();  // they have probably broken too, and do not show it
      co_return *connection_->result();
    }
    if (const std::chrono::milliseconds most(connection_->wait_ms()); most.count() == 0) {
      co_await UvLoop::current()->yield();
    } else {
      Event ready;
      poll_->data = &ready;
      uv_poll_start(poll_.get(), UV_READABLE,
                    [](uv_poll_t* poll, int, int) { static_cast<Event*>(poll->data)->set(); });
      co_await ready.wait_until(client_.clock_, client_.clock_.after(most));
      uv_poll_stop(poll_.get());
    }
    if (client_.interrupted_) co_return fail(ErrorCode::kCancelled, "the request was cancelled");
    connection_->step();
    co_return Status();
  }

  HttpClient& client_;
  const std::string origin_;
  std::unique_ptr<ClientConnection> connection_;  // null once the client has it back
  UvHandle<uv_poll_t> poll_;
  bool sent_all_ = false;
};

Task<Result<HttpReply>> HttpClient::open(HttpCall call, std::unique_ptr<BodyReader> stream) {
  auto exchange = std::make_unique<Exchange>(*this, call.origin);
  CO_TRY(HttpReply reply, co_await exchange->begin(std::move(call), std::move(stream)));
  reply.stream = std::move(exchange);
  co_return reply;
}

std::unique_ptr<ClientConnection> HttpClient::take(const std::string& origin) {
  // The newest first: its window is the widest, and the others can age.
  const auto found = std::ranges::find(idle_.rbegin(), idle_.rend(), origin, &Idle::origin);
  if (found == idle_.rend()) return std::make_unique<ClientConnection>(options_);
  std::unique_ptr<ClientConnection> connection = std::move(found->connection);
  idle_.erase(std::next(found).base());
  return connection;
}

void HttpClient::keep(std::string origin, std::unique_ptr<ClientConnection> connection) {
  if (interrupted_) return;
  if (idle_.size() == kIdleConnectionsMax) idle_.pop_front();
  idle_.push_back({std::move(origin), std::move(connection), clock_.now()});
  if (timer_ == 0) close_old();
}

void HttpClient::close_old() {
  while (!idle_.empty() && idle_.front().since + kIdleConnectionKept <= clock_.now())
    idle_.pop_front();
  timer_ = 0;
  if (!idle_.empty())
    timer_ = clock_.schedule(idle_.front().since + kIdleConnectionKept, [this] { close_old(); });
}

void HttpClient::interrupt() {
  interrupted_ = true;
  idle_.clear();
}

}  // namespace covey
