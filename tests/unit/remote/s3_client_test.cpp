#include "remote/s3_client.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <unistd.h>

#include <thread>

#include "base/os/os_disk.h"
#include "base/os/os_rng.h"
#include "base/os/uv_loop.h"
#include "base/os/uv_pool.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr std::string_view kFine = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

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

  UvLoop loop{"test"};
  std::unique_ptr<S3Client> client;

 private:
  void serve(int connection, const std::vector<std::string_view>& answers) {
    open_.push_back(connection);
    for (const std::string_view answer : answers) {
      std::string head;
      for (char c; !head.ends_with("\r\n\r\n") && read(connection, &c, 1) == 1;) head += c;
      if (answer.empty()) shutdown(connection, SHUT_RDWR);
      send(connection, answer.data(), answer.size(), MSG_NOSIGNAL);
    }
  }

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

}  // namespace covey
