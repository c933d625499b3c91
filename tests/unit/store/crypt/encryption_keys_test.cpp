#include "store/crypt/encryption_keys.h"

#include <sodium.h>

#include "tests/fake/memory_tables.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

const std::string kVersion(16, 'v'), kOther(16, 'w');

struct Keys {
  SimLoop loop;
  MemoryTables tables;
  EncryptionKeys keys{tables, loop, {"first secret"}};

  Keys() { CHECK(sodium_init() >= 0); }
  TimePoint later() { return loop.now() + std::chrono::hours(1); }
  BodyToSeal make(std::string name, std::string client_key = {}) {
    return loop.run(keys.make(kVersion, CipherKind::kAes256Gcm, {name, client_key}, later()))
        .value();
  }
  Result<BodyKey> open(rows::CipherMessage cipher, std::string client_key = {},
                       std::string version = kVersion) {
    return loop.run(
        keys.open(std::move(cipher), std::move(version), std::move(client_key), later()));
  }
};

}  // namespace

TEST_CASE_FIXTURE(Keys, "the cluster's own key is made when it is needed, once") {
  BodyToSeal one = make(std::string(kServerKey)), two = make(std::string(kServerKey));
  EXPECT(one.cipher.key() == two.cipher.key());
  EXPECT(open(one.cipher)->key == one.key.key);
  EXPECT(open(one.cipher, {}, kOther)->key != one.key.key);  // every body has its own
  EXPECT(keys.list().size() == 1);
  EXPECT(loop.run(keys.remove(std::string(kServerKey), later())).is(ErrorCode::kDenied));
}

TEST_CASE_FIXTURE(Keys, "a rotated key opens what it sealed before") {
  REQUIRE(loop.run(keys.create("photos", {}, later())).has_value());
  BodyToSeal before = make("photos");
  loop.run_for(std::chrono::seconds(1));
  REQUIRE(loop.run(keys.rotate("photos", later())).has_value());
  BodyToSeal after = make("photos");
  EXPECT(before.cipher.key() != after.cipher.key());
  EXPECT(open(before.cipher)->key == before.key.key);
  EXPECT(open(after.cipher)->key == after.key.key);
  EXPECT(keys.list()[0].versions == 2);
}

TEST_CASE_FIXTURE(Keys, "a version that is made later seals, whatever the clocks say") {
  BodyToSeal body = make(std::string(kServerKey));
  for (int turn = 0; turn < 8; ++turn) {  // at the same time: by chance half of them would do
    const std::string before = keys.table().newest(kServerKey);
    REQUIRE(loop.run(keys.rotate(std::string(kServerKey), later())).has_value());
    EXPECT(keys.table().newest(kServerKey) != before);
    EXPECT_FALSE(keys.table().is_newest(before));
  }
  const SealedBy same{std::string(kServerKey), {}};
  const rows::CipherMessage newer =
      loop.run(keys.reseal(body.cipher, kVersion, {}, same, later())).value();
  EXPECT(keys.table().is_newest(newer.key()));
  EXPECT(open(newer)->key == body.key.key);
}

TEST_CASE_FIXTURE(Keys, "a version that no majority has seals nothing") {
  const std::string name(kServerKey);
  const BodyToSeal before = make(name);
  tables.reaches_majority = false;
  EXPECT(loop.run(keys.rotate(name, later())).is(ErrorCode::kUnavailable));
  EXPECT(make(name).cipher.key() == before.cipher.key());
  EXPECT(keys.list()[0].versions == 1);
  EncryptionKeys restarted{tables, loop, {"first secret"}};
  EXPECT(restarted.table().newest(name) == before.cipher.key());
  tables.reaches_majority = true;
  REQUIRE(loop.run(keys.rotate(name, later())).has_value());
  EXPECT(make(name).cipher.key() != before.cipher.key());
  EXPECT(keys.list()[0].versions == 2);
}

TEST_CASE_FIXTURE(Keys, "nothing is sealed until a majority has the first version") {
  const std::string name(kServerKey);
  tables.reaches_majority = false;
  for (int tries = 0; tries < 3; ++tries)
    EXPECT(loop.run(keys.ready(name, later())).is(ErrorCode::kUnavailable));
  EXPECT(keys.list().empty());
  tables.reaches_majority = true;
  const BodyToSeal body = make(name);
  EXPECT(open(body.cipher)->key == body.key.key);
  EXPECT(keys.table().versions().size() == 1);
}

TEST_CASE_FIXTURE(Keys, "a node that has only the draft of a version opens its bodies") {
  const std::string name(kServerKey);
  tables.reaches_majority = false;
  EXPECT_FALSE(loop.run(keys.ready(name, later())).has_value());
  MemoryTables behind = tables;
  EncryptionKeys other{behind, loop, {"first secret"}};
  tables.reaches_majority = true;
  const BodyToSeal body = make(name);
  EXPECT(loop.run(other.open(body.cipher, kVersion, {}, later()))->key == body.key.key);
}

TEST_CASE_FIXTURE(Keys, "a disabled key opens nothing, a deleted one never again") {
  REQUIRE(loop.run(keys.create("photos", {}, later())).has_value());
  EXPECT(loop.run(keys.create("photos", {}, later())).is(ErrorCode::kAlreadyExists));
  BodyToSeal body = make("photos");
  REQUIRE(loop.run(keys.disable("photos", true, later())).has_value());
  EXPECT(open(body.cipher).error().detail == "KMS.DisabledException");
  EXPECT(loop.run(keys.ready("photos", later())).error().detail == "KMS.DisabledException");
  REQUIRE(loop.run(keys.disable("photos", false, later())).has_value());
  EXPECT(open(body.cipher).has_value());
  REQUIRE(loop.run(keys.remove("photos", later())).has_value());
  EXPECT(open(body.cipher).error().detail == "KMS.NotFoundException");
  EXPECT(loop.run(keys.ready("photos", later())).error().detail == "KMS.NotFoundException");
  REQUIRE(loop.run(keys.create("photos", {}, later())).has_value());
  EXPECT(open(body.cipher).error().detail == "KMS.NotFoundException");
}

TEST_CASE_FIXTURE(Keys, "a body goes from one key to another as it is") {
  const std::string alice(32, 'a'), bob(32, 'b');
  REQUIRE(loop.run(keys.create("photos", {}, later())).has_value());
  REQUIRE(loop.run(keys.ready("photos", later())).has_value());
  BodyToSeal body = make({}, alice);
  EXPECT(body.cipher.key().empty());
  EXPECT(open(body.cipher).is(ErrorCode::kDenied));
  auto to = [&](rows::CipherMessage from, std::string client_key, SealedBy by) {
    return loop.run(keys.reseal(std::move(from), kVersion, std::move(client_key), by, later()))
        .value();
  };
  rows::CipherMessage photos = to(body.cipher, alice, {"photos", {}});
  EXPECT(open(photos)->key == body.key.key);
  EXPECT(to(photos, {}, {"photos", {}}).SerializeAsString() == photos.SerializeAsString());
  rows::CipherMessage bobs = to(photos, {}, {{}, bob});
  EXPECT(open(bobs, bob)->key == body.key.key);
  EXPECT(open(bobs, alice).is(ErrorCode::kCorrupt));
}

TEST_CASE_FIXTURE(Keys, "while the cluster's secret is rotated nothing is lost") {
  BodyToSeal body = make(std::string(kServerKey));
  keys.table().use_secrets({"second secret", "first secret"});
  EXPECT(keys.table().to_reseal() == 1);
  EXPECT(open(body.cipher)->key == body.key.key);
  REQUIRE(loop.run(keys.table().reseal(later())).has_value());
  EXPECT(keys.table().to_reseal() == 0);
  keys.table().use_secrets({"second secret"});
  EXPECT(open(body.cipher)->key == body.key.key);
  keys.table().use_secrets({"first secret"});
  EXPECT_FALSE(open(body.cipher).has_value());
}

TEST_CASE_FIXTURE(Keys, "a body's key is private only if nobody without the secret can know it") {
  const std::string own(kServerKey), clients(32, 'c');
  const BodyToSeal before = make(own);
  EXPECT((before.key.is_private && open(before.cipher)->is_private));
  const BodyToSeal of_client = make({}, clients);
  EXPECT((!of_client.key.is_private && !open(of_client.cipher, clients)->is_private));
  REQUIRE(loop.run(keys.create("imported", clients, later())).has_value());
  EXPECT(!make("imported").key.is_private);

  keys.table().use_secrets({"second secret", "first secret"});
  EXPECT((!make(own).key.is_private && !open(before.cipher)->is_private));
  REQUIRE(loop.run(keys.rotate(own, later())).has_value());
  EXPECT(make(own).key.is_private);
  const auto rewrapped = loop.run(keys.reseal(before.cipher, kVersion, {}, {own, {}}, later()));
  EXPECT(!open(*rewrapped)->is_private);
}

TEST_CASE("names of keys, as clients write them") {
  EXPECT(key_name_of("photos") == "photos");
  EXPECT(key_name_of("alias/aws/s3") == "aws/s3");
  EXPECT(key_name_of("arn:aws:kms:us-east-1:123456789012:key/photos") == "photos");
  EXPECT(key_name_of("arn:aws:kms:us-east-1:123456789012:alias/photos") == "photos");
  EXPECT(key_name_of("arn:aws:kms").empty());
  EXPECT(key_name_of("").empty());
}
