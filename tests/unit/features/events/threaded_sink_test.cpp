#include <netinet/in.h>
#include <openssl/crypto.h>
#include <sodium.h>
#include <unistd.h>

#include "base/core/check.h"
#include "base/os/uv_loop.h"
#include "features/events/s3/format.h"
#include "features/events/targets/sinks.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

// A sink whose server takes connections and never says a word.
struct SilentTarget {
  SilentTarget(rows::TargetRow::Kind kind, const std::string& scheme, uint32_t timeout_ms) {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    REQUIRE(bind(listener, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(listen(listener, 16) == 0);
    getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
    rows::TargetRow target;
    target.set_kind(kind);
    target.set_address(scheme + "://127.0.0.1:" + std::to_string(ntohs(address.sin_port)));
    if (kind != rows::TargetRow::WEBHOOK) target.set_topic("events");
    target.set_timeout_ms(timeout_ms);
    REQUIRE(sodium_init() >= 0);
    REQUIRE(complete_target(target));
    sink = sink_maker("here")(target);
  }
  ~SilentTarget() { close(listener); }

  Task<void> send_and_stop(std::vector<SendOutcome>& outcomes) {
    std::vector<rows::Event> events(2, test_event("bucket", "1", {}));
    outcomes = co_await sink->send(std::move(events));
    loop.stop();
  }

  // Expects that both events are away, and returns why.
  std::string send() {
    std::vector<SendOutcome> outcomes;
    Scope scope;
    loop.post([&] { scope.spawn(send_and_stop(outcomes)); });
    loop.run();
    REQUIRE(outcomes.size() == 2);
    for (const SendOutcome& outcome : outcomes) EXPECT(outcome.kind == SendOutcome::Kind::kAway);
    return outcomes[0].said;
  }

  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  UvLoop loop{"test"};
  std::unique_ptr<EventSink> sink;
};

// Runs after the atexit handlers, when the thread of an interrupted send may still use OpenSSL.
// Initialization fails once OpenSSL has been cleaned up.
[[gnu::destructor]] void check_openssl_outlives_exit() {
  CHECK(OPENSSL_init_crypto(0, nullptr) == 1);
}

}  // namespace

TEST_CASE("no protocol waits for ever for a silent server") {
  using Kinds = rows::TargetRow;
  const std::pair<Kinds::Kind, std::string> cases[] = {
      {Kinds::WEBHOOK, "http"}, {Kinds::WEBHOOK, "https"}, {Kinds::KAFKA, "kafka"},
      {Kinds::MQTT, "mqtt"},    {Kinds::MQTT, "mqtts"},    {Kinds::NATS, "nats"},
      {Kinds::AMQP, "amqp"},    {Kinds::AMQP, "amqps"},    {Kinds::REDIS, "redis"}};
  for (const auto& one : cases) {
    CAPTURE(one.second);
    SilentTarget target(one.first, one.second, one.first == Kinds::KAFKA ? 1000 : 100);
    EXPECT(target.send() != "");
  }
}

TEST_CASE("an interrupt ends a send that blocks, and nothing is sent afterwards") {
  SilentTarget target(rows::TargetRow::WEBHOOK, "http", 60'000);
  target.loop.post([&] {
    target.loop.schedule(target.loop.after(std::chrono::milliseconds(20)),
                         [&] { target.sink->interrupt(); });
  });
  EXPECT(target.send() == "delivery to the target was interrupted");
  EXPECT(target.send() == "delivery to the target was interrupted");
}

}  // namespace covey
