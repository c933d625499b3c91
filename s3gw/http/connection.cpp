#include "s3gw/http/connection.h"

#include <sys/ioctl.h>

#include <algorithm>

#include "base/async/cohort.h"
#include "base/core/limits.h"
#include "base/core/log.h"
#include "s3gw/errors/errors.h"
#include "s3gw/http/response.h"

namespace covey {
namespace {

constexpr size_t kReadBytes = 64 * kKiB;
constexpr size_t kBlockReadBytes = 256 * kKiB;
constexpr size_t kPendingBytesMax = 128 * kKiB;  // pipelined ahead
constexpr size_t kDrainBytesMax =
    256 * kKiB;  // an unread body up to this is read away, a longer one costs the connection
constexpr size_t kCopyBytesMax = 16 * kKiB;
constexpr size_t kTlsQueueBytesMax = 64 * kKiB;
constexpr size_t kTurnBytesMax = 1 * kMiB;  // of one body, then others have their turn

// One read at a time on a loop: small reads of all its connections share a buffer.
char* shared_buffer() {
  static thread_local std::unique_ptr<char[]> buffer(new char[kReadBytes]);
  return buffer.get();
}

// Without the query, in which a presigned URL carries its signature.
std::string_view path_of(const HttpRequest& request) {
  return std::string_view(request.target).substr(0, request.target.find('?'));
}

// May another request follow on this connection? What is left of the body must be here already or
// be little. `sending`: the client does not wait for "100 Continue".
bool may_keep_alive(HttpParser& parser, bool sending, uint64_t received_bytes) {
  if (parser.state() == HttpParser::State::kDone) return true;
  if (parser.state() != HttpParser::State::kBody || !sending || parser.request().chunked)
    return false;
  int64_t left = parser.request().content_length - static_cast<int64_t>(received_bytes);
  return left <= static_cast<int64_t>(kDrainBytesMax);
}

// A write completes only after megabytes have left the socket's buffer, which takes a slow reader
// minutes. So progress is measured in the bytes that the client has acknowledged.
size_t undelivered_bytes(const uv_stream_t* stream) {
  uv_os_fd_t socket = -1;
  int in_kernel = 0;
  if (uv_fileno(reinterpret_cast<const uv_handle_t*>(stream), &socket) == 0)
    (void)::ioctl(socket, TIOCOUTQ, &in_kernel);
  return uv_stream_get_write_queue_size(stream) + static_cast<size_t>(in_kernel);
}

// The bytes that a client must read within write_stall.
uint64_t least_progress(const HttpLimits& limits) {
  const bool hurried = limits.hurried && limits.hurried();
  const auto seconds = static_cast<uint64_t>(limits.write_stall / std::chrono::seconds(1));
  return seconds * (hurried ? limits.hurried_bytes_per_s_min : limits.body_bytes_per_s_min);
}

// A write under way; lives in the frame of send().
struct Write {
  uv_write_t request;
  std::coroutine_handle<> waiter;
  int status = 0;
  bool done = false;
};

// TLS records that belong to no response (handshake, key updates, alerts); frees itself.
struct TlsWrite {
  uv_write_t request;
  std::string bytes;
  std::shared_ptr<HttpConnection> connection;
  size_t* queued;  // a member of `connection`
};

}  // namespace

HttpConnection::HttpConnection(HttpHost& host, Socket stream, std::string remote,
                               std::shared_ptr<TlsContext> tls)
    : host_(host), stream_(std::move(stream)), remote_(std::move(remote)) {
  stream_->data = this;
  if (tls) tls_ = std::make_unique<TlsSession>(std::move(tls));
}

void HttpConnection::open() {
  keep_ = shared_from_this();
  enter(Phase::kIdle, host_.limits().head);  // the first request must come soon
  read_on();
}

void HttpConnection::enter(Phase phase, Duration limit) {
  if (phase_ == Phase::kClosed) return;
  phase_ = phase;
  deadline_ = host_.loop().after(limit);
}

void HttpConnection::read_on() {
  if (reading_on_ || peer_ended_ || phase_ == Phase::kClosed) return;
  auto on_alloc = [](uv_handle_t* handle, size_t, uv_buf_t* buf) {
    auto& self = *static_cast<HttpConnection*>(handle->data);
    size_t size = std::min(kBlockReadBytes, self.body_.room());
    bool large = self.phase_ == Phase::kAnswering && !self.tls_ && size > kReadBytes &&
                 self.parser_.state() == HttpParser::State::kBody &&
                 self.parser_.request().content_length > static_cast<int64_t>(kReadBytes);
    if (!large) {
      *buf = uv_buf_init(shared_buffer(), kReadBytes);
      return;
    }
    const auto bytes = std::make_shared_for_overwrite<char[]>(size);
    self.block_ = Blob(bytes, {bytes.get(), size});
    *buf = uv_buf_init(bytes.get(), static_cast<unsigned>(size));
  };
  auto on_read = [](uv_stream_t* stream, ssize_t size, const uv_buf_t* buf) {
    auto& self = *static_cast<HttpConnection*>(stream->data);
    std::shared_ptr<HttpConnection> alive = self.shared_from_this();
    if (size < 0) return size == UV_EOF ? self.peer_ended() : self.close();
    if (size > 0) self.received({buf->base, static_cast<size_t>(size)});
    self.block_ = Blob();
  };
  reading_on_ = uv_read_start(stream_.get(), on_alloc, on_read) == 0;
}

void HttpConnection::hold_back() {
  if (!reading_on_) return;
  uv_read_stop(stream_.get());
  reading_on_ = false;
}

void HttpConnection::received(std::string_view bytes) {
  if (phase_ == Phase::kLingering || phase_ == Phase::kClosed) return;
  if (!tls_) return take(bytes);
  std::string plain;
  bool good = tls_->receive(bytes, plain);
  send_tls_output();
  if (!good) return close();
  if (!plain.empty()) take(plain);
  if (tls_->peer_finished() && !peer_ended_) peer_ended();
}

// In order with the responses: whatever the socket does not take now waits behind them.
void HttpConnection::send_tls_output() {
  std::string bytes = tls_->take_output();
  if (bytes.empty() || phase_ == Phase::kClosed) return;
  uv_buf_t out = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
  int sent = uv_try_write(stream_.get(), &out, 1);
  if (sent < 0 && sent != UV_EAGAIN) return close();
  if (sent > 0) bytes.erase(0, static_cast<size_t>(sent));
  if (bytes.empty()) return;
  // A peer that makes us talk but does not listen.
  if (tls_queued_bytes_ + bytes.size() > kTlsQueueBytesMax) return close();
  tls_queued_bytes_ += bytes.size();
  auto* write = new TlsWrite{{}, std::move(bytes), shared_from_this(), &tls_queued_bytes_};
  write->request.data = write;
  out = uv_buf_init(write->bytes.data(), static_cast<unsigned>(write->bytes.size()));
  int started = uv_write(&write->request, stream_.get(), &out, 1, [](uv_write_t* request, int) {
    std::unique_ptr<TlsWrite> done(static_cast<TlsWrite*>(request->data));
    *done->queued -= done->bytes.size();
  });
  if (started == 0) return;
  delete write;
  close();
}

void HttpConnection::take(std::string_view plain) {
  if (!pending_.empty()) {
    pending_.append(plain);
    block_ = Blob();
  }
  std::string joined = std::move(pending_);
  pending_.clear();
  std::string_view bytes = joined.empty() ? plain : std::string_view(joined);
  while (!bytes.empty() && phase_ != Phase::kClosed && phase_ != Phase::kLingering) {
    if (parser_.state() == HttpParser::State::kDone ||
        parser_.state() == HttpParser::State::kFailed)
      break;
    HttpParser::State before = parser_.state();
    bytes.remove_prefix(parser_.feed(bytes, *this));
    if (parser_.state() == HttpParser::State::kFailed) {
      if (phase_ != Phase::kAnswering)
        return host_.start(
            refuse(shared_from_this(), parser_.refuse_status(), std::string(parser_.refuse_why())));
      // The body's framing is bad: the handler hears of it and answers.
      close_after_ = true;
      return body_arrived_.set();
    }
    if (before == HttpParser::State::kHead) {
      if (parser_.state() == HttpParser::State::kHead) {
        if (phase_ == Phase::kIdle && parser_.head_begun())
          enter(Phase::kHead, host_.limits().head);
      } else {
        begin_request();
      }
    }
  }
  if (phase_ != Phase::kAnswering) return;
  pending_.append(bytes);
  if (pending_.size() > kPendingBytesMax) hold_back();
  if (!body_.empty() || parser_.state() == HttpParser::State::kDone) body_arrived_.set();
}

void HttpConnection::begin_request() {
  enter(Phase::kAnswering, host_.limits().body_stall);
  HttpRequest& request = parser_.request();
  request.tls = tls_ != nullptr;
  if (tls_) request.tls_version = tls_->version();
  request.remote = remote_;
  request.body = this;
  continue_sent_ = !parser_.expects_continue();
  close_after_ = !parser_.keep_alive() || host_.draining();
  body_pace_.begin();
  body_late_ = false;
  body_.make_room(0);
  // Not from within the parser's caller: the body bytes of this read come first.
  host_.loop().post([self = shared_from_this()] { self->host_.start(self->answer(self)); });
}

void HttpConnection::on_body(std::string_view piece) {
  body_pace_.received(piece.size());
  continue_sent_ = true;  // the client did not wait
  body_.push(piece, block_);
  if (body_.room() == 0) hold_back();
}

HttpConnection::BodyState HttpConnection::body_state() const {
  if (!continue_sent_) return BodyState::kAwaited;
  if (!body_.empty()) return BodyState::kReady;
  return parser_.state() == HttpParser::State::kDone ? BodyState::kTaken : BodyState::kAwaited;
}

Task<Result<Blob>> HttpConnection::next(size_t max_bytes) {
  if (!continue_sent_) {
    continue_sent_ = true;
    std::vector<Blob> go_on;
    go_on.push_back(Blob::copy("HTTP/1.1 100 Continue\r\n\r\n"));
    bool sent = co_await send(std::move(go_on));
    if (!sent) co_return fail(ErrorCode::kIncompleteBody, "the client disconnected");
  }
  body_.make_room(max_bytes);
  while (body_.empty()) {
    if (parser_.state() == HttpParser::State::kDone) break;
    if (parser_.state() == HttpParser::State::kFailed)
      co_return s3_error(S3Code::kInvalidRequest, parser_.refuse_why());
    if (body_late_) {
      std::string answer(describe(S3Code::kRequestTimeout).name);
      co_return fail(ErrorCode::kTimeout, "Timed out waiting for the request body.",
                     std::move(answer));
    }
    if (broken_ || peer_ended_)
      co_return fail(ErrorCode::kIncompleteBody,
                     "the client disconnected before sending the complete request body");
    body_arrived_.reset();
    read_on();
    body_pace_.wait_begins(host_.loop().now());
    body_wanted_ = true;
    co_await body_arrived_.wait();
    body_wanted_ = false;
    body_pace_.wait_ends(host_.loop().now());
  }
  if (body_.empty()) co_return Blob();
  Blob piece = body_.pop(max_bytes);
  if (body_.room() > 0) read_on();
  co_return piece;
}

// The kernel grows a socket's buffer to several megabytes, unless its size was set.
void HttpConnection::limit_read_ahead(bool on) {
  if (std::exchange(read_ahead_limited_, on) == on || phase_ == Phase::kClosed) return;
  uv_os_fd_t socket = -1;
  if (uv_fileno(reinterpret_cast<uv_handle_t*>(stream_.get()), &socket) != 0) return;
  const int value = on ? 128 * 1024 : 0;
  // If it fails, the buffer only stays as it is.
  (void)::setsockopt(socket, SOL_SOCKET, on ? SO_RCVBUF : SO_BUF_LOCK, &value, sizeof value);
}

Task<void> HttpConnection::answer(std::shared_ptr<HttpConnection> self) {
  report_.transfer = {};
  report_.transfer.began = host_.loop().now();
  HttpResponse response = co_await host_.handle(*this, parser_.request());
  if (!has_large_body(response)) co_await next_stage();
  enter(Phase::kAnswering, host_.limits().write_stall);
  if (!may_keep_alive(parser_, continue_sent_, body_pace_.received())) close_after_ = true;
  if (response.close) close_after_ = true;
  report_.tell(std::move(response.report), response.counter);
  bool sent = co_await send_response(std::move(response));
  co_await next_stage();
  report_.done(sent && !broken_, body_pace_.received());
  if (!sent || broken_) {
    close();
  } else if (close_after_) {
    linger();
  } else {
    next_request();
  }
}

Task<bool> HttpConnection::send_response(HttpResponse response) {
  Framing framing;
  int status = response.status;
  bool bodyless = is_bodyless(status);
  framing.head_only = parser_.request().method == "HEAD" || bodyless;
  bool http_1_0 = parser_.http_1_0();
  Blob first = response.body;
  if (response.stream && !framing.head_only) {
    auto piece = co_await response.stream->next();
    if (!piece) {  // nothing was promised yet
      log_warn("{} {}: {}", parser_.request().method, path_of(parser_.request()),
               to_string(piece.error()));
      response = co_await host_.refuse(parser_.request(), 503,
                                       "The data is temporarily unreadable. Please try again.");
      if (!report_.has_report()) report_.replace(std::move(response.report));
      first = response.body;
      framing.content_length = static_cast<int64_t>(first.size());
    } else {
      first = std::move(*piece);
    }
  }
  if (response.stream) {
    framing.content_length = response.content_length;
    framing.chunked = response.content_length < 0 && !http_1_0 && !framing.head_only;
    if (response.content_length < 0 && http_1_0) close_after_ = true;
  } else if (!bodyless) {
    framing.content_length = framing.head_only && response.content_length >= 0
                                 ? response.content_length
                                 : static_cast<int64_t>(response.body.size());
  }
  framing.close = close_after_;
  framing.say_keep_alive = http_1_0;
  std::string head = format_head(response, framing, host_.date());
  report_.transfer.status = response.status;
  report_.transfer.first_byte = host_.loop().now();
  if (response.stream && !framing.head_only) {
    co_return co_await send_stream(response, std::move(head), std::move(first), framing.chunked);
  }
  if (!framing.head_only) report_.transfer.bytes_out = first.size();
  std::vector<Blob> pieces;
  pieces.reserve(2);
  if (tls_ && !framing.head_only && first.size() <= kCopyBytesMax) {  // one record
    head.append(first.view());
    pieces.push_back(Blob::own(std::move(head)));
  } else {
    pieces.push_back(Blob::own(std::move(head)));
    if (!framing.head_only && !first.empty()) pieces.push_back(std::move(first));
  }
  co_return co_await send(std::move(pieces));
}

Task<bool> HttpConnection::send_stream(HttpResponse& response, std::string head, Blob first,
                                       bool chunked) {
  uint64_t left =
      response.content_length < 0 ? UINT64_MAX : static_cast<uint64_t>(response.content_length);
  std::string lead = std::move(head);
  Blob piece = std::move(first);
  size_t turn_bytes = 0;
  while (true) {
    bool end = piece.empty();
    if (!chunked && response.content_length >= 0) {
      if (piece.size() > left || (end && left > 0)) co_return false;  // never pad, never overrun
      left -= piece.size();
    }
    std::vector<Blob> pieces;
    if (chunked) {
      char size[32];
      std::snprintf(size, sizeof size, "%zx\r\n", piece.size());
      lead.append(size);
    }
    if (!lead.empty()) pieces.push_back(Blob::own(std::move(lead)));
    lead.clear();
    turn_bytes += piece.size();
    report_.transfer.bytes_out += piece.size();
    if (!end) pieces.push_back(std::move(piece));
    if (chunked) pieces.push_back(Blob::copy("\r\n"));
    if (!pieces.empty()) {
      bool sent = co_await send(std::move(pieces));
      if (!sent) co_return false;
    }
    if (end || left == 0) co_return true;
    if (turn_bytes >= kTurnBytesMax) {
      turn_bytes = 0;
      co_await host_.loop().yield();
    }
    auto more = co_await response.stream->next();
    if (!more) {
      log_warn("{} {}: response aborted: {}", parser_.request().method, path_of(parser_.request()),
               to_string(more.error()));
      co_return false;
    }
    piece = std::move(*more);
  }
}

Task<bool> HttpConnection::send(std::vector<Blob> pieces) {
  if (broken_ || phase_ == Phase::kClosed) co_return false;
  if (tls_) {
    for (const Blob& piece : pieces) {
      if (!tls_->send(piece.view())) co_return false;
    }
    pieces.clear();
    pieces.push_back(Blob::own(tls_->take_output()));
  }
  std::vector<uv_buf_t> bufs;
  bufs.reserve(pieces.size());
  size_t total = 0;
  for (const Blob& piece : pieces) {
    bufs.push_back(
        uv_buf_init(const_cast<char*>(piece.data()), static_cast<unsigned>(piece.size())));
    total += piece.size();
  }
  int sent = uv_try_write(stream_.get(), bufs.data(), static_cast<unsigned>(bufs.size()));
  if (sent < 0 && sent != UV_EAGAIN) co_return broken_ = true, false;
  size_t skip = sent > 0 ? static_cast<size_t>(sent) : 0;
  if (skip == total) co_return true;
  undelivered_before_ = undelivered_bytes(stream_.get()) + total - skip;
  size_t from = 0;
  while (skip >= bufs[from].len) skip -= bufs[from++].len;
  bufs[from].base += skip;
  bufs[from].len -= skip;
  struct Awaiter {
    uv_stream_t* stream;
    const uv_buf_t* bufs;
    unsigned count;
    Write& write;
    bool await_ready() noexcept { return false; }
    bool await_suspend(std::coroutine_handle<> waiter) {
      write.waiter = waiter;
      write.request.data = &write;
      int started =
          uv_write(&write.request, stream, bufs, count, [](uv_write_t* request, int status) {
            auto& done = *static_cast<Write*>(request->data);
            done.status = status;
            done.waiter.resume();
          });
      if (started != 0) write.status = started;
      return started == 0;
    }
    void await_resume() noexcept {}
  };
  Write write;
  enter(Phase::kAnswering, host_.limits().write_stall);
  writing_ = true;
  co_await Awaiter{stream_.get(), bufs.data() + from, static_cast<unsigned>(bufs.size() - from),
                   write};
  writing_ = false;
  if (write.status != 0) broken_ = true;
  co_return write.status == 0;
}

void HttpConnection::next_request() {
  if (phase_ == Phase::kClosed) return;
  body_.clear();
  limit_read_ahead(false);
  if (parser_.state() == HttpParser::State::kBody) {
    // A little of the unread body is still to come: it is read away as the body of an answered
    // request.
    host_.loop().post([self = shared_from_this()] { self->host_.start(self->drain(self)); });
    return;
  }
  if (host_.draining() || peer_ended_) {
    if (pending_.empty()) return close();
  }
  parser_.reset();
  enter(Phase::kIdle, host_.limits().idle);
  read_on();
  if (!pending_.empty()) {
    std::string bytes = std::move(pending_);
    pending_.clear();
    take(bytes);
  }
  if (peer_ended_ && phase_ != Phase::kAnswering) close();
}

Task<void> HttpConnection::drain(std::shared_ptr<HttpConnection> self) {
  while (true) {
    auto piece = co_await next(kReadBytes);
    if (!piece) {
      close();
      co_return;
    }
    if (piece->empty()) break;
  }
  next_request();
}

Task<void> HttpConnection::refuse(std::shared_ptr<HttpConnection> self, int status,
                                  std::string why) {
  hold_back();
  enter(Phase::kRefusing, host_.limits().write_stall);
  parser_.request().remote = remote_;
  HttpResponse response = co_await host_.refuse(parser_.request(), status, std::move(why));
  Framing framing;
  framing.close = true;
  framing.content_length = static_cast<int64_t>(response.body.size());
  std::string bytes = format_head(response, framing, host_.date());
  bytes.append(response.body.view());
  if (tls_) {
    tls_->send(bytes);
    send_tls_output();
  } else if (phase_ != Phase::kClosed) {
    // A client whose buffer is full of our answers does not get this one.
    uv_buf_t out = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
    uv_try_write(stream_.get(), &out, 1);
  }
  report_.tell(std::move(response.report), response.counter);
  const TimePoint now = host_.loop().now();
  report_.transfer = {now, status, 0, response.body.size(), now, false};
  report_.done(true, 0);
  linger();
}

// The answer is out and the connection ends: closing with unread bytes would reset it and could
// take the answer along.
void HttpConnection::linger() {
  if (phase_ == Phase::kClosed) return;
  if (tls_) {
    tls_->finish();
    send_tls_output();
    if (phase_ == Phase::kClosed) return;
  }
  if (peer_ended_ || (parser_.state() == HttpParser::State::kDone && pending_.empty()))
    return close();
  enter(Phase::kLingering, host_.limits().linger);
  auto* request = new uv_shutdown_t;
  if (uv_shutdown(request, stream_.get(), [](uv_shutdown_t* done, int) { delete done; }) != 0) {
    delete request;
    return close();
  }
  read_on();
}

void HttpConnection::peer_ended() {
  peer_ended_ = true;
  hold_back();
  switch (phase_) {
    case Phase::kAnswering: body_arrived_.set(); break;  // it may still want its answer
    default: close();
  }
}

void HttpConnection::check_time() {
  TimePoint now = host_.loop().now();
  if (phase_ == Phase::kAnswering) {
    if (writing_ && now >= deadline_) {
      const size_t undelivered = undelivered_bytes(stream_.get());
      if (undelivered + least_progress(host_.limits()) >= undelivered_before_) return close();
      undelivered_before_ = undelivered;
      enter(Phase::kAnswering, host_.limits().write_stall);
    }
    const int64_t length = parser_.request().content_length;
    const bool large = length < 0 || length > static_cast<int64_t>(kReadBytes);
    if (body_wanted_ && body_pace_.stalled(now, host_.limits(), large)) {
      body_late_ = close_after_ = true;
      body_arrived_.set();
    }
    return;
  }
  if (now < deadline_) return;
  if (phase_ == Phase::kHead)
    return host_.start(
        refuse(shared_from_this(), 408, "timed out waiting for the request headers"));
  close();
}

void HttpConnection::close() {
  if (phase_ == Phase::kClosed) return;
  bool between_requests = phase_ == Phase::kIdle;
  phase_ = Phase::kClosed;
  if (tls_ && between_requests && !broken_) {
    tls_->finish();
    std::string bytes = tls_->take_output();
    uv_buf_t out = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
    if (!bytes.empty()) uv_try_write(stream_.get(), &out, 1);
  }
  broken_ = true;
  reading_on_ = false;
  std::shared_ptr<HttpConnection> self = std::move(keep_);
  if (!self) self = shared_from_this();
  body_arrived_.set();
  host_.closed(*this);
  auto* kept = new std::shared_ptr<HttpConnection>(std::move(self));
  stream_->data = kept;
  uv_close(reinterpret_cast<uv_handle_t*>(stream_.get()), [](uv_handle_t* handle) {
    delete static_cast<std::shared_ptr<HttpConnection>*>(handle->data);
  });
}

}  // namespace covey
