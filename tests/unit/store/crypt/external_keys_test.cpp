#include <sodium.h>

#include "store/crypt/encryption_keys.h"
#include "tests/fake/key_service.h"
#include "tests/fake/memory_tables.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr Duration kKeep = 5min;
const std::string kBodyVersion(16, 'v');

struct ExternalKeys {
  SimLoop loop;
  MemoryTables tables;
  FakeKeyService service{loop};
  Scope scope;
  EncryptionKeys keys{tables, loop, {"secret"}};

  ExternalKeys() {
    CHECK(sodium_init() >= 0);
    keys.opened().use(service, scope, kKeep);
  }
  ~ExternalKeys() {
    scope.request_stop();
    loop.run(scope.join());
  }
  TimePoint later() { return loop.now() + 1h; }
  BodyToSeal photos() {
    if (keys.list().empty())
      REQUIRE(loop.run(keys.create_external("photos", "theirs", later())).has_value());
    return made().value();
  }
  Result<BodyToSeal> made() {
    return loop.run(keys.make(kBodyVersion, CipherKind::kAes256Gcm, {"photos", {}}, later()));
  }
  Result<BodyKey> open(const BodyToSeal& body) {
    return loop.run(keys.open(body.cipher, kBodyVersion, {}, later()));
  }
  // As the job of a node does, every ten seconds, while a client reads.
  void pass(Duration d, const BodyToSeal* read = nullptr) {
    for (const TimePoint end = loop.now() + d; loop.now() < end;) {
      (void)loop.run(keys.renew_opened());
      if (read) (void)open(*read);
      loop.run_for(10s);
    }
  }
};

}  // namespace

TEST_CASE_FIXTURE(ExternalKeys, "the service opens an external key once, and bodies are under it") {
  BodyToSeal body = photos();
  service.opened = 0;
  EXPECT(open(body)->key == body.key.key);
  EXPECT(service.opened == 0);
  EncryptionKeys elsewhere(tables, loop, {"secret"});  // knows the cluster's secret alone
  auto refused = loop.run(elsewhere.open(body.cipher, kBodyVersion, {}, later()));
  EXPECT(refused.error().detail == "ServiceUnavailable");
  EXPECT(elsewhere.trouble()->name == "photos");
  EXPECT(keys.list()[0].service_key == "theirs");
}

TEST_CASE_FIXTURE(ExternalKeys,
                  "a key in use is opened anew before its time is over, an idle one is not") {
  BodyToSeal body = photos();
  service.opened = 0;
  pass(20min, &body);
  EXPECT(service.opened > 4);
  EXPECT(service.opened <= 20min / (kKeep / 4));
  service.takes = 1h;  // nobody waits for it
  const TimePoint asked = loop.now();
  EXPECT(open(body).has_value());
  EXPECT(loop.now() - asked < 1s);
}

TEST_CASE_FIXTURE(ExternalKeys, "while the service is away a key serves for a while, then never") {
  BodyToSeal body = photos();
  pass(10min, &body);
  service.fails = ErrorCode::kUnavailable;
  pass(3min, &body);
  EXPECT(open(body).has_value());
  EXPECT_FALSE(keys.trouble()->closed);
  pass(2min, &body);
  auto refused = open(body);
  REQUIRE(refused.is(ErrorCode::kUnavailable));
  EXPECT(refused.error().detail == "ServiceUnavailable");
  EXPECT(refused.error().message.find("is not responding") != std::string::npos);
  EXPECT(made().is(ErrorCode::kUnavailable));
  EXPECT(keys.trouble()->closed);
  EXPECT(keys.trouble()->name == "photos");

  service.fails.reset();
  pass(20s);  // nobody asks, and it is noticed all the same
  EXPECT_FALSE(keys.trouble());
  EXPECT(open(body)->key == body.key.key);
}

TEST_CASE_FIXTURE(ExternalKeys, "a service that refuses is told from one that is away") {
  BodyToSeal body = photos();
  loop.run_for(kKeep);
  service.fails = ErrorCode::kDenied;
  auto refused = open(body);
  REQUIRE(refused.is(ErrorCode::kUnavailable));
  EXPECT(refused.error().message.find("failed to decrypt") != std::string::npos);
  EXPECT(keys.trouble()->why.code == ErrorCode::kDenied);
}

TEST_CASE_FIXTURE(ExternalKeys, "many who wait for a service that hangs ask it once") {
  BodyToSeal body = photos();
  loop.run_for(kKeep);
  service.opened = 0;
  service.takes = 1h;
  const TimePoint asked = loop.now();
  Scope clients;
  int refused = 0;
  auto read = [](ExternalKeys& at, const BodyToSeal& what, int& failures) -> Task<void> {
    auto key = co_await at.keys.open(what.cipher, kBodyVersion, std::string(), at.later());
    failures += key.is(ErrorCode::kUnavailable);
  };
  for (int i = 0; i < 100; ++i) clients.spawn(read(*this, body, refused));
  loop.run(clients.join());
  EXPECT(refused == 100);
  EXPECT(service.opened == 1);
  EXPECT(loop.now() - asked <= OpenedKeys::kWaitMax);
}

TEST_CASE_FIXTURE(ExternalKeys, "a key that the service would not open again is not made") {
  service.fails = ErrorCode::kNotFound;
  EXPECT(loop.run(keys.create_external("photos", "theirs", later())).is(ErrorCode::kNotFound));
  EXPECT(keys.list().empty());
}

TEST_CASE_FIXTURE(ExternalKeys, "rotated, resealed, disabled and deleted as any other key") {
  BodyToSeal before = photos();
  loop.run_for(1s);
  REQUIRE(loop.run(keys.rotate("photos", later())).has_value());
  BodyToSeal after = photos();
  EXPECT(before.cipher.key() != after.cipher.key());
  REQUIRE(loop.run(keys.disable("photos", true, later())).has_value());
  EXPECT(open(before).error().detail == "KMS.DisabledException");
  REQUIRE(loop.run(keys.disable("photos", false, later())).has_value());
  keys.table().use_secrets({"second secret", "secret"});
  EXPECT(keys.table().to_reseal() == 2);
  REQUIRE(loop.run(keys.table().reseal(later())).has_value());
  keys.table().use_secrets({"second secret"});
  EXPECT(open(before)->key == before.key.key);
  EXPECT(open(after)->key == after.key.key);
  REQUIRE(loop.run(keys.remove("photos", later())).has_value());
  EXPECT(open(before).error().detail == "KMS.NotFoundException");
  EXPECT_FALSE(keys.opened().in_use());
}
