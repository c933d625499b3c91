// Encrypted objects in the store: what is put is got, by whom who has the key, and what is kept
// tells nothing.
#include <sodium.h>

#include "tests/fake/memory_tables.h"
#include "tests/unit/store/objects/fixture.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

using Kind = Encryption::Kind;
const std::string kAlice(32, 'a'), kBob(32, 'b');

struct EncryptedFixture : ObjectsFixture {
  MemoryTables control;
  EncryptionKeys keys{control, loop, {"secret"}};

  EncryptedFixture() {
    CHECK(sodium_init() >= 0);
    store->encryption().keys = &keys;
    CHECK(loop.run(keys.create("photos", {}, later())).has_value());
  }
  Result<ObjectInfo> put_as(std::string key, std::string bytes, Kind kind,
                            std::string client_key = {}) {
    PutRequest request;
    request.bucket = b;
    request.key = std::move(key);
    request.attributes.encryption.kind = kind;
    if (kind == Kind::kKms) request.attributes.encryption.key_name = "photos";
    request.client_key = std::move(client_key);
    TextBody body(std::move(bytes));
    return loop.run(store->put(std::move(request), body, later()));
  }
  Result<std::string> get_as(std::string key, std::string client_key,
                             std::optional<RangeSpec> range = std::nullopt) {
    GetRequest request;
    request.bucket = b;
    request.key = std::move(key);
    request.client_key = std::move(client_key);
    request.range = range;
    auto result = loop.run(store->get(std::move(request), later()));
    if (!result) return std::unexpected<Error>(result.error());
    if (result->refused) return std::unexpected<Error>(*result->refused);
    std::string bytes;
    while (true) {
      auto piece = loop.run(result->body->next());
      if (!piece) return std::unexpected<Error>(piece.error());
      if (piece->empty()) return bytes;
      bytes.append(piece->view());
    }
  }
  Result<ObjectInfo> copy_as(std::string from, std::string to, Kind kind, std::string from_key = {},
                             std::string to_key = {}) {
    CopyRequest request;
    request.source_bucket = request.bucket = b;
    request.source_key = std::move(from), request.key = std::move(to);
    request.encryption.kind = kind;
    if (kind == Kind::kKms) request.encryption.key_name = "photos";
    request.source_client_key = std::move(from_key), request.client_key = std::move(to_key);
    return loop.run(store->copy(std::move(request), later()));
  }
};

RangeSpec range_of(uint64_t first, uint64_t last) {
  RangeSpec range;
  range.first = first, range.last = last;
  return range;
}

}  // namespace

TEST_CASE_FIXTURE(EncryptedFixture, "what is put encrypted is got as it was") {
  for (Kind kind : {Kind::kNone, Kind::kKms, Kind::kClient}) {
    const std::string key = kind == Kind::kClient ? kAlice : "";
    for (size_t size :
         {0, 1, 4096, 4097, 65520, 1 << 20, 1'113'840, 1'113'841, 3 * (1 << 20) + 17}) {
      CAPTURE(static_cast<int>(kind));
      CAPTURE(size);
      auto made = put_as("k", sample(size), kind, key);
      REQUIRE(made.has_value());
      EXPECT(made->encryption.kind == (kind == Kind::kNone ? Kind::kServer : kind));
      EXPECT(get_as("k", key).value() == sample(size));
      if (size < 4097) continue;
      EXPECT(get_as("k", key, range_of(4000, 4090)).value() == sample(size).substr(4000, 91));
    }
  }
  const std::string large = sample(2'500'000);
  REQUIRE(put("k", large).has_value());
  EXPECT(get("k", range_of(1'048'570, 1'048'590)).value() == large.substr(1'048'570, 21));
  EXPECT(get("k", range_of(2'499'999, 2'600'000)).value() == large.substr(2'499'999));
}

TEST_CASE_FIXTURE(EncryptedFixture, "who lacks the client's key gets nothing, but the refusal") {
  for (size_t size : {0, 100, 100'000}) {
    REQUIRE(put_as("k", sample(size), Kind::kClient, kAlice).has_value());
    EXPECT(get_as("k", "").error().detail == "InvalidRequest");
    EXPECT(get_as("k", kBob).error().detail == "AccessDenied");
    REQUIRE(put_as("k", sample(size), Kind::kServer).has_value());
    EXPECT(get_as("k", kAlice).error().detail == "InvalidRequest");
  }
}

TEST_CASE_FIXTURE(EncryptedFixture, "copies between all kinds") {
  for (size_t size : {10, 10'000, 2'000'000}) {
    for (Kind from : {Kind::kServer, Kind::kKms, Kind::kClient}) {
      for (Kind to : {Kind::kNone, Kind::kServer, Kind::kKms, Kind::kClient}) {
        CAPTURE(size);
        CAPTURE(static_cast<int>(from));
        CAPTURE(static_cast<int>(to));
        const std::string from_key = from == Kind::kClient ? kAlice : "";
        const std::string to_key = to == Kind::kClient ? kBob : "";
        REQUIRE(put_as("from", sample(size), from, from_key).has_value());
        auto made = copy_as("from", "to", to, from_key, to_key);
        REQUIRE(made.has_value());
        EXPECT(made->encryption.kind == (to == Kind::kNone ? Kind::kServer : to));
        EXPECT(get_as("to", to_key).value() == sample(size));
        if (from == Kind::kClient)
          EXPECT(copy_as("from", "to", to, kBob, to_key).error().detail == "AccessDenied");
      }
    }
  }
}

TEST_CASE_FIXTURE(EncryptedFixture, "a copy of what was never encrypted is") {
  store->encryption().always = false;
  for (size_t size : {10, 10'000}) {
    REQUIRE(put_as("from", sample(size), Kind::kNone)->encryption.kind == Kind::kNone);
    store->encryption().always = true;
    EXPECT(copy_as("from", "to", Kind::kNone)->encryption.kind == Kind::kServer);
    EXPECT(get("to").value() == sample(size));
    store->encryption().always = false;
    EXPECT(copy_as("to", "plain", Kind::kNone)->encryption.kind == Kind::kNone);
    EXPECT(get("plain").value() == sample(size));
  }
}

TEST_CASE_FIXTURE(EncryptedFixture, "the bucket says how, unless the client does") {
  auto set = loop.run(store->buckets().set("b", "encryption", "aws:kms photos", later()));
  REQUIRE(set.has_value());
  b = *set;
  auto made = put("k", sample(5000));
  REQUIRE(made.has_value());
  EXPECT(made->encryption.kind == Kind::kKms);
  EXPECT(made->encryption.key_name == "photos");
  EXPECT(put_as("k", "x", Kind::kServer)->encryption.kind == Kind::kServer);
}

TEST_CASE_FIXTURE(EncryptedFixture, "only blocks under a private key are said to be sealed") {
  const std::string body = sample(10'000);
  REQUIRE(put_as("of a client", body, Kind::kClient, kAlice).has_value());
  EXPECT(get_as("of a client", kAlice) == body);
  store->encryption().always = false;
  REQUIRE(put_as("plain", body, Kind::kNone).has_value());
  EXPECT(get("plain") == body);
  EXPECT(blocks.sealed_calls == 0);
  REQUIRE(put_as("sealed", body, Kind::kKms).has_value());
  EXPECT(get("sealed") == body);
  EXPECT(blocks.sealed_calls == 2);
}

TEST_CASE_FIXTURE(EncryptedFixture, "a small body takes one page of LMDB, if the level allows it") {
  store->encryption().always = false;
  topology.set_level(kMovedBodiesLevel - 1);
  for (const Kind kind : {Kind::kNone, Kind::kKms}) {
    for (size_t size = kInlineBytesMax - 40; size <= kInlineBytesMax; ++size) {
      REQUIRE(put_as("k", sample(size), kind).has_value());
      REQUIRE(copy_as("k", "copy", Kind::kKms).has_value());
      EXPECT(get("k") == sample(size));
      EXPECT(get("copy", range_of(size - 30, size - 1)) == sample(size).substr(size - 30));
    }
  }
  EXPECT(registers.largest_attachment() == 4076);
  topology.set_level(kInlineTailLevel - 1);
  REQUIRE(copy_as("k", "copy", Kind::kKms).has_value());
  EXPECT(registers.largest_attachment() == sealed_bytes(kInlineBytesMax));
  EXPECT(get("copy") == sample(kInlineBytesMax));
}
