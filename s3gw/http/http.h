// HTTP/1.1 as the S3 gateway and the admin API see it. The server (server.h) is libuv + llhttp; it
// owns connections, limits, keep-alive, pipelining, Expect: 100-continue and TLS. A handler sees
// one request and returns one response.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/blob.h"
#include "base/core/result.h"

namespace covey {

// The body of a request as it arrives (transfer coding removed). Reading it sends "100 Continue"
// first when the client waits for one; not reading it holds the client back. Whatever a handler
// leaves unread is drained or the connection closed.
class HttpBody {
 public:
  virtual ~HttpBody() = default;
  // At most `max_bytes`; empty at the end. Errors: kIncompleteBody (the client closed the
  // connection or sent less than it declared), kTimeout (it dripped below the minimum rate),
  // kInvalid (bad chunk framing).
  virtual Task<Result<Blob>> next(size_t max_bytes) = 0;
  // For a handler that waits for something to happen: whether it should answer now, because the
  // client has closed the connection or the server stops.
  virtual bool ending() const { return false; }
  // While it is on, the socket buffers little of the body, so the client feels how fast it is read.
  virtual void limit_read_ahead(bool) {}
};

struct HttpRequest {
  std::string method;
  std::string target;  // path and query as on the request line, undecoded: "/b/a%20b?x=1"
  std::vector<std::pair<std::string, std::string>>
      headers;                  // names lower-case, values trimmed, in order
  int64_t content_length = -1;  // -1: none given
  bool chunked = false;
  bool tls = false;
  std::string_view tls_version;  // "1.2", "1.3"; empty without TLS
  std::string remote;            // "192.0.2.7:40312"; "uid 1000" on a Unix socket
  HttpBody* body = nullptr;      // never null while a handler runs
  // The digest of what the client has signed, if another loop has computed it ahead; else empty.
  std::string signed_digest;

  // The first header of that (lower-case) name.
  std::optional<std::string_view> header(std::string_view name) const;
  // All values of a repeated header joined by ",".
  std::optional<std::string> joined(std::string_view name) const;
};

// A body produced while it is sent.
class HttpStream {
 public:
  virtual ~HttpStream() = default;
  // Empty at the end. An error closes the connection without completing the response.
  virtual Task<Result<Blob>> next() = 0;
};

// How the answer to a request went.
struct HttpTransfer {
  TimePoint began;                       // when the request's head was there
  int status = 0;                        // as it was sent
  uint64_t bytes_in = 0, bytes_out = 0;  // of the bodies; of chunks without their framing
  TimePoint first_byte;                  // when the head was ready to be sent
  bool complete = false;                 // false: the connection ended on the way
};

// Called when the answer has been sent, or when it is clear that it never will be.
class HttpReport {
 public:
  virtual ~HttpReport() = default;
  virtual void sent(const HttpTransfer& transfer) = 0;
};

// The same for many answers; outlives all of them.
class HttpCounter {
 public:
  virtual ~HttpCounter() = default;
  virtual void count(const HttpTransfer& transfer) = 0;
};

struct HttpResponse {
  int status = 200;
  std::vector<std::pair<std::string, std::string>>
      headers;  // names as they are to be sent; no Content-Length, Date, Connection
  Blob body;    // sent with the head in one write
  std::unique_ptr<HttpStream> stream;  // instead of body
  int64_t content_length = -1;         // of `stream` (-1: chunked); for HEAD: what GET would say
  bool close = false;                  // close the connection after this response
  std::unique_ptr<HttpReport> report;  // null: no report
  HttpCounter* counter = nullptr;      // likewise

  void set(std::string name, std::string value) {
    headers.emplace_back(std::move(name), std::move(value));
  }
};

// The answer under way, and who is to be told of it.
class AnswerReport {
 public:
  HttpTransfer transfer;
  // Each may be null.
  void tell(std::unique_ptr<HttpReport> report, HttpCounter* counter) {
    report_ = std::move(report), counter_ = counter;
  }
  bool has_report() const { return report_ != nullptr; }
  void replace(std::unique_ptr<HttpReport> report) { report_ = std::move(report); }
  void done(bool complete, uint64_t bytes_in) {
    transfer.bytes_in = bytes_in;
    transfer.complete = complete;
    if (counter_) counter_->count(transfer);
    if (report_) report_->sent(transfer);
    report_.reset();
  }

 private:
  std::unique_ptr<HttpReport> report_;
  HttpCounter* counter_ = nullptr;
};

class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  // `request` stays valid until the returned response (its stream too) has been sent and reported.
  virtual Task<HttpResponse> handle(HttpRequest& request) = 0;
  // What to answer when the request could not be parsed or broke a limit (400, 408, 413, 414, 431,
  // 501, 505); the connection is closed afterwards. `request` has the parts that could be parsed.
  virtual HttpResponse refuse(HttpRequest& request, int status, std::string_view why) = 0;
};

}  // namespace covey
