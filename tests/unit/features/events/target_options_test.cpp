#include <sodium.h>

#include "features/events/targets/sinks.h"
#include "features/events/targets/target_address.h"
#include "remote/shared_library.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

using Row = rows::TargetRow;

Row target_at(Row::Kind kind, const std::string& address) {
  REQUIRE(sodium_init() >= 0);
  Row target;
  target.set_kind(kind);
  target.set_address(address);
  if (kind != Row::WEBHOOK && kind != Row::QUEUE) target.set_topic("events");
  return target;
}

void expect_refused(Row target, std::string_view words) {
  const Status status = complete_target(target);
  CAPTURE(target.address());
  REQUIRE(status.is(ErrorCode::kInvalid));
  CAPTURE(status.error().message);
  EXPECT(status.error().message.find(words) != std::string::npos);
  EXPECT(status.error().message.find("hush") == std::string::npos);
}

#define WITH(target, change) \
  [&] {                      \
    Row changed = target;    \
    changed.change;          \
    return changed;          \
  }()

}  // namespace

TEST_CASE("a target gets the defaults of its kind, once") {
  Row hook = target_at(Row::WEBHOOK, "https://example.org/in"), other = hook;
  REQUIRE(complete_target(hook));
  REQUIRE(complete_target(other));
  EXPECT(hook.connections() == 4);
  EXPECT(hook.timeout_ms() == 10'000);
  EXPECT(hook.batch() == 1);
  EXPECT(hook.signing_key().size() == 32);
  EXPECT(hook.signing_key() != other.signing_key());

  Row kafka = target_at(Row::KAFKA, "one");
  kafka.set_user("me");
  kafka.set_password("hush");
  REQUIRE(complete_target(kafka));
  EXPECT(kafka.connections() == 1);
  EXPECT(kafka.sasl() == "plain");
  EXPECT(kafka.signing_key().empty());

  for (Row target : {hook, kafka, target_at(Row::QUEUE, "")}) {
    const std::string before = target.SerializeAsString();
    EXPECT(complete_target(target));
    EXPECT(target.SerializeAsString() == before);
  }
}

TEST_CASE("an address is shown with its ports, and without a webhook's path") {
  const std::tuple<Row::Kind, std::string, std::string> cases[] = {
      {Row::WEBHOOK, "http://box:8080", "http://box:8080/"},
      {Row::WEBHOOK, "https://box/hooks/hush@1,2", "https://box/..."},
      {Row::WEBHOOK, "https://[::1]?token=hush", "https://[::1]/..."},
      {Row::KAFKA, "one,two:19092", "one:9092,two:19092"},
      {Row::KAFKA, "kafkas://one,kafkas://two,three", "kafkas://one:9093,two:9093,three:9093"},
      {Row::MQTT, "mqtt://box/", "mqtt://box:1883"},
      {Row::MQTT, "mqtts://box", "mqtts://box:8883"},
      {Row::NATS, "tls://one,tls://[fd00::7]:5", "tls://one:4222,[fd00::7]:5"},
      {Row::AMQP, "amqp://box/%2F", "amqp://box:5672"},
      {Row::AMQP, "amqps://box/shop", "amqps://box:5671/shop"},
      {Row::REDIS, "rediss://box/3", "rediss://box:6379/3"},
      {Row::QUEUE, "", ""},
  };
  for (const auto& [kind, address, shown] : cases) {
    Row target = target_at(kind, address);
    EXPECT(complete_target(target));
    EXPECT(shown_address(target) == shown);
  }
  EXPECT(parse_target_address(target_at(Row::WEBHOOK, "http://box?a=1"))->path == "/?a=1");
  EXPECT(shown_address(target_at(Row::REDIS, "redis://:hush@box")) == "");
}

TEST_CASE("a wrong address is refused, and not repeated") {
  expect_refused(target_at(Row::WEBHOOK, ""), "--webhook: the address is missing");
  expect_refused(target_at(Row::WEBHOOK, "box/hush"), "https://");
  expect_refused(target_at(Row::WEBHOOK, "http://box/hush\r\nA: b"), "a space");
  expect_refused(target_at(Row::WEBHOOK, "http://box/#hush"), "'#'");
  expect_refused(target_at(Row::WEBHOOK, "http://box:0/hush"), "port");
  expect_refused(target_at(Row::WEBHOOK, "http://box:65536"), "port");
  expect_refused(target_at(Row::WEBHOOK, "http://box/" + std::string(3000, 'a')), "bytes");
  expect_refused(target_at(Row::WEBHOOK, "http://me:hush@box/"), "--password-stdin");
  expect_refused(target_at(Row::WEBHOOK, "http://me:hush/1@box/"), "--password-stdin");
  expect_refused(target_at(Row::AMQP, "amqp://me:12/hush@box/"), "--password-stdin");
  expect_refused(target_at(Row::NATS, "nats://one,nats://hush@two"), "--password-stdin");
  expect_refused(target_at(Row::NATS, "nats://one,tls://two"), "same scheme");
  expect_refused(target_at(Row::KAFKA, "one,"), "host");
  expect_refused(target_at(Row::MQTT, "mqtt://one,two"), "one server");
  expect_refused(target_at(Row::MQTT, "mqtt://box/events"), "--topic");
  expect_refused(target_at(Row::REDIS, "redis://box/first"), "database");
  expect_refused(target_at(Row::REDIS, "redis://box?password=hush"), "'?'");
  expect_refused(target_at(Row::QUEUE, "http://box"), "an address");
}

TEST_CASE("a wrong option is refused by its name") {
  const Row hook = target_at(Row::WEBHOOK, "https://box"), kafka = target_at(Row::KAFKA, "box"),
            mqtt = target_at(Row::MQTT, "mqtt://box"), nats = target_at(Row::NATS, "nats://box"),
            amqp = target_at(Row::AMQP, "amqp://box"), redis = target_at(Row::REDIS, "redis://box");
  for (const Row& broker : {kafka, mqtt, nats, amqp, redis}) {
    expect_refused(WITH(broker, clear_topic()), "--topic is required");
    expect_refused(WITH(broker, set_topic("a\r\nb")), "--topic");
    expect_refused(WITH(broker, set_batch(2)), "--batch applies only to --webhook");
    expect_refused(WITH(broker, set_ca("text")), "TLS");
  }
  expect_refused(WITH(kafka, set_topic("a/b")), "--topic");
  expect_refused(WITH(mqtt, set_topic("a/#")), "--topic");
  expect_refused(WITH(nats, set_topic("a.")), "--topic");
  expect_refused(WITH(hook, set_topic("a")), "--topic applies only");
  expect_refused(WITH(hook, add_readers("a")), "--reader applies only");
  expect_refused(WITH(redis, set_exchange("a")), "--exchange applies only");
  expect_refused(WITH(nats, set_mqtt5(true)), "--mqtt5 applies only");
  expect_refused(WITH(amqp, set_max_length(5)), "--max-length applies only");
  expect_refused(WITH(kafka, set_sasl("plain")), "--sasl requires");
  expect_refused(WITH(kafka, set_timeout_ms(500)), "--timeout");
  expect_refused(WITH(amqp, set_user("me")), "--password-stdin");
  expect_refused(WITH(mqtt, set_password("hush")), "--user");
  expect_refused(WITH(hook, set_password("hush\r\nA: b")), "a single line");
  expect_refused(WITH(hook, set_user("a:b")), "--user");
  expect_refused(WITH(hook, set_ca("text")), "does not contain a PEM certificate");
  expect_refused(WITH(hook, set_signing_key("hush")), "--signing-key-file");
  expect_refused(WITH(hook, set_connections(33)), "--connections");
  expect_refused(WITH(hook, set_timeout_ms(60'001)), "--timeout");
  expect_refused(WITH(hook, set_batch(101)), "--batch");
}

TEST_CASE("the libraries have every function, and one that is missing names its package") {
  for (const auto kind : {Row::WEBHOOK, Row::KAFKA, Row::MQTT, Row::NATS, Row::AMQP, Row::REDIS})
    EXPECT(check_library(kind));
  const Status missing = SharedLibrary({"libnothing.so.1"}).check("libnothing1");
  REQUIRE(missing.is(ErrorCode::kNotImplemented));
  EXPECT(missing.error().message.find("the libnothing1 package") != std::string::npos);

  SharedLibrary old({"libnothing.so.1", "libc.so.6"});
  EXPECT(old.check("libc6"));
  EXPECT((old.find<void()>("no_such_function") == nullptr));
  EXPECT(old.check("libc6").is(ErrorCode::kNotImplemented));
}

}  // namespace covey
