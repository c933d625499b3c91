#include "remote/s3_client.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "base/os/os_disk.h"
#include "base/os/os_rng.h"
#include "base/os/uv_loop.h"
#include "base/os/uv_pool.h"
#include "remote/curl_setup.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr std::string_view kFine = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
// In a script: the connection is closed without waiting for a request.
constexpr std::string_view kHangUp = "hang up";

// For each connection in turn, the answers to its requests. An empty answer closes it.
using Script = std::vector<std::vector<std::string_view>>;

// A server that reads only the heads of requests, and a client of it.
class ScriptedStore {
 public:
  explicit ScriptedStore(Script script, Duration stall = std::chrono::seconds(60)) {
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    REQUIRE(bind(listener_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(listen(listener_, 8) == 0);
    getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    S3Remote remote{fmt::format("http://127.0.0.1:{}", ntohs(address.sin_port)), "key", "secret"};
    remote.stall = stall;
    client = std::make_unique<S3Client>(Runtime{loop, loop, rng_, pool_, disk_}, remote);
    server_ = std::thread([this, script = std::move(script)] {
      for (const auto& answers : script) serve(accept(listener_, nullptr, nullptr), answers);
    });
  }
  ~ScriptedStore() {
    client.reset();
    shutdown(listener_, SHUT_RDWR);
    server_.join();
    for (const int connection : open_) close(connection);
    close(listener_);
  }
  Result<S3Reply> call(S3Call request = {}) {
    return run_task(loop, client->call(std::move(request)));
  }
  std::vector<std::string> heads() {
    const std::lock_guard lock(mutex_);
    return heads_;
  }

  std::atomic<size_t> piece_bytes = SIZE_MAX;  // in which answers are sent
  UvLoop loop{"test"};
  std::unique_ptr<S3Client> client;

 private:
  void serve(int connection, const std::vector<std::string_view>& answers) {
    open_.push_back(connection);
    const int on = 1;
    setsockopt(connection, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    for (const std::string_view answer : answers) {
      if (answer != kHangUp) read_head(connection);
      if (answer.empty() || answer == kHangUp) shutdown(connection, SHUT_RDWR);
      for (std::string_view rest = answer; !rest.empty(); std::this_thread::yield()) {
        const std::string_view piece = rest.substr(0, piece_bytes);
        send(connection, piece.data(), piece.size(), MSG_NOSIGNAL);
        rest.remove_prefix(piece.size());
      }
    }
  }

  void read_head(int connection) {
    std::string head;
    for (char c; !head.ends_with("\r\n\r\n") && read(connection, &c, 1) == 1;) head += c;
    const std::lock_guard lock(mutex_);
    if (!head.empty()) heads_.push_back(head);
  }

  std::mutex mutex_;
  std::vector<std::string> heads_;
  OsRng rng_;
  UvPool pool_{"pool", 1};
  OsDisk disk_{pool_};
  const int listener_ = socket(AF_INET, SOCK_STREAM, 0);
  std::vector<int> open_;
  std::thread server_;
};

class Zeros final : public BodyReader {
 public:
  explicit Zeros(size_t pieces) : left_(pieces) {}
  Task<Result<Blob>> next() override {
    if (left_ == 0) co_return Blob();
    --left_;
    co_return Blob::own(std::string(1 << 20, '\0'));
  }

 private:
  size_t left_;
};

S3Call upload_of(size_t has_mib, uint64_t says_mib) {
  S3Call call{"PUT", "bucket", "key"};
  call.stream = std::make_unique<Zeros>(has_mib);
  call.stream_bytes = says_mib << 20;
  return call;
}

}  // namespace

TEST_CASE("a connection is kept, and a request is repeated once if the server had closed it") {
  ScriptedStore store({{kFine, kFine, ""}, {kFine, ""}, {""}});
  for (int i = 0; i < 3; ++i) EXPECT(store.call().value_or(S3Reply()).body == "ok");
  EXPECT(store.call().is(ErrorCode::kUnavailable));
}

TEST_CASE("a refusal is heard while the body is still being sent") {
  ScriptedStore store({{"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"}});
  EXPECT(store.call(upload_of(1000, 1000)).is(ErrorCode::kDenied));
}

TEST_CASE("a success that comes before the body is none") {
  ScriptedStore store({{kFine}});
  EXPECT(store.call(upload_of(1000, 1000)).is(ErrorCode::kUnavailable));
}

TEST_CASE("a stream that is shorter than it says is an error") {
  ScriptedStore store({});
  EXPECT(store.call(upload_of(0, 1)).is(ErrorCode::kIncompleteBody));
}

TEST_CASE("a request ends when nothing moves") {
  ScriptedStore store({}, std::chrono::milliseconds(300));
  EXPECT(store.call().is(ErrorCode::kTimeout));
  EXPECT(store.call(upload_of(1000, 1000)).is(ErrorCode::kTimeout));
}

TEST_CASE("an interrupt ends a request, and all later ones") {
  ScriptedStore store({});
  store.loop.schedule(store.loop.after(std::chrono::milliseconds(50)),
                      [&] { store.client->interrupt(); });
  EXPECT(store.call().is(ErrorCode::kCancelled));
  EXPECT(store.call().is(ErrorCode::kCancelled));
}

TEST_CASE("a redirect is not followed") {
  ScriptedStore store(
      {{"HTTP/1.1 307 Go\r\nLocation: /there\r\nContent-Length: 0\r\n\r\n", kFine}});
  const auto reply = store.call();
  REQUIRE(reply.is(ErrorCode::kInvalid));
  EXPECT(refusal_of(reply.error()).status == 307);
}

TEST_CASE("a whole answer has a limit, and a stream comes before its end") {
  ScriptedStore store({{kFine, "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\nx"}});
  // The first answer is complete, so its connection serves the second request.
  S3Call small;
  small.answer_bytes_max = 1;
  EXPECT(store.call(std::move(small)).is(ErrorCode::kTooLarge));
  const auto reply = run_task(store.loop, store.client->open({}));
  REQUIRE(reply);
  EXPECT(run_task(store.loop, reply->stream->next()).value_or(Blob()).view() == "x");
}

TEST_CASE("a request with a stream is never sent twice") {
  ScriptedStore store({{kFine, ""}, {kFine}});
  REQUIRE(store.call());
  EXPECT(store.call(upload_of(1000, 1000)).is(ErrorCode::kUnavailable));
  EXPECT(store.heads().size() == 2);
}

TEST_CASE("the words of an early refusal are read") {
  for (const std::string more : {"", "Connection: close\r\n"}) {
    const std::string answer = "HTTP/1.1 404 No\r\n" + more +
                               "Content-Length: 40\r\n\r\n<Error><Code>NoSuchBucket</Code></Error>";
    ScriptedStore store({{answer}});
    store.piece_bytes = answer.size() - 40;
    EXPECT(store.call(upload_of(1000, 1000)).is(ErrorCode::kNoSuchBucket));
  }
}

TEST_CASE("a request is sent as it was signed, and leaves nothing to the next one") {
  ScriptedStore store({{kFine, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n", kFine}});
  REQUIRE(store.call({"PUT", "b", "../a//./\u00e4", {}, {{"x-amz-meta-empty", ""}}}));
  REQUIRE(store.call({"HEAD"}));
  EXPECT(store.call().value_or(S3Reply()).body == "ok");
  const std::vector<std::string> heads = store.heads();
  EXPECT(heads[0].starts_with("PUT /b/../a//./%C3%A4 HTTP/1.1\r\n"));
  EXPECT(heads[0].find("\nx-amz-meta-empty:\r\n") != std::string::npos);
  EXPECT(heads[0].find("\nContent-Length: 0\r\n") != std::string::npos);
  // The request line, host, hash, date, signature and the empty line.
  EXPECT(std::ranges::count(heads[2], '\n') == 6);
  EXPECT(std::ranges::count(heads[0], '\n') == 8);
}

TEST_CASE("an answer is read however it is cut") {
  constexpr std::string_view kText =
      "HTTP/1.1 100 Continue\r\nA: 1\r\n\r\n"
      "HTTP/1.1 200 OK\r\nEmpty:\r\nETag: \"x\" \r\nTransfer-Encoding: chunked\r\n\r\n"
      "2\r\nab\r\n1\r\nc\r\n0\r\nLate: 1\r\n\r\n";
  ScriptedStore store(Script(1, std::vector(kText.size(), kText)));  // all on one connection
  for (size_t step = 1; step <= kText.size(); ++step) {
    store.piece_bytes = step;
    const auto reply = store.call();
    REQUIRE(reply);
    EXPECT(reply->body == "abc");
    EXPECT(reply->headers ==
           S3Fields{{"empty", ""}, {"etag", "\"x\""}, {"transfer-encoding", "chunked"}});
  }
}

TEST_CASE("an answer that is cut off, endless or no HTTP is an error") {
  const auto answered_by = [](std::string_view text) {
    return ScriptedStore({{text, kHangUp}}).call();
  };
  EXPECT(answered_by("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n").is(ErrorCode::kUnavailable));
  EXPECT(answered_by("HTTP/1.1 200 OK\r\nA: b\r\n").is(ErrorCode::kUnavailable));
  EXPECT(
      answered_by("HTTP/1.1 200 OK\r\nA: " + std::string(1 << 20, 'a')).is(ErrorCode::kTooLarge));
  EXPECT(answered_by("SSH-2.0\r\n").is(ErrorCode::kUnavailable));
  EXPECT(answered_by("HTTP/1.1 200 OK\r\n\r\nab").value_or(S3Reply()).body == "ab");
}

TEST_CASE("a reader that waits holds the server back") {
  constexpr size_t kBytes = 32 << 20;
  const std::string answer = fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n", kBytes) +
                             std::string(kBytes, 'a');
  ScriptedStore store({{answer}});
  const auto reply = run_task(store.loop, store.client->open({}));
  REQUIRE(reply);
  run_task(store.loop, store.loop.sleep(std::chrono::milliseconds(100)));
  for (size_t total = 0; total < kBytes;) {
    const size_t size = run_task(store.loop, reply->stream->next()).value_or(Blob()).size();
    REQUIRE((size > 0 && size <= 1 << 20));
    total += size;
  }
}

TEST_CASE("a body is whole wherever a step ends, however its end is marked") {
  for (size_t size = 100'000; size < 600'000; size += 15'001) {
    std::string body;
    while (body.size() < size) body += std::to_string(body.size());
    for (const std::string& rest :
         {fmt::format("Content-Length: {}\r\n\r\n{}", body.size(), body),
          fmt::format("Transfer-Encoding: chunked\r\n\r\n{:x}\r\n{}\r\n0\r\n\r\n", body.size(),
                      body),
          "\r\n" + body}) {
      const std::string answer = "HTTP/1.1 200 OK\r\n" + rest;
      EXPECT((ScriptedStore({{answer, kHangUp}}).call().value_or(S3Reply()).body == body));
    }
  }
}

TEST_CASE("no proxy is used for this box") {
  setenv("HTTP_PROXY", "http://proxy.example", 1);
  const auto proxied = [](const char* origin, const HttpOptions& options = {}) {
    return proxy_variable(options, *parse_s3_address(origin)) != nullptr;
  };
  EXPECT(proxied("http://127.example"));
  EXPECT_FALSE(proxied("http://box", {.direct = true}));
  EXPECT_FALSE(proxied("http://box", {.unix_socket = "admin.sock"}));
  for (const char* own : {"http://LocalHost", "http://b.localhost", "http://127.0.1.1",
                          "http://[::1]", "http://[::ffff:127.0.0.1]"})
    EXPECT_FALSE(proxied(own));
  unsetenv("HTTP_PROXY");
}

}  // namespace covey
