// Objects go under the newest version of their encryption key, and stay what they are.
#include <sodium.h>

#include "store/objects/rewrapper.h"
#include "tests/fake/memory_tables.h"
#include "tests/unit/store/objects/fixture.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr size_t kPartBytes = 5 << 20;

struct RewrapFixture : ObjectsFixture {
  MemoryTables control;
  EncryptionKeys keys{control, loop, {"secret"}};
  std::unique_ptr<Rewrapper> rewrapper;

  RewrapFixture() {
    CHECK(sodium_init() >= 0);
    store->encryption().keys = &keys;
    CHECK(loop.run(keys.create("photos", {}, later())).has_value());
    restart();
  }
  void restart() {
    rewrapper = std::make_unique<Rewrapper>(host.runtime(), *store, keys, control, topology);
  }
  void rotate(std::string key = std::string(kServerKey)) {
    loop.run_for(1s);  // versions are told apart by when they were made
    REQUIRE(loop.run(keys.rotate(key, later())).has_value());
    REQUIRE(loop.run(rewrapper->ask(key, later())).has_value());
  }
  void pass() {
    Status done = loop.run(rewrapper->pass(scope));
    if (!done) INFO(to_string(done.error()));
    REQUIRE(done.has_value());
  }
  // The ids of the versions of all keys.
  std::set<std::string> versions() {
    std::set<std::string> ids;
    for (const auto& [key, value] : control.list("encryption"))
      if (key[0] == 'v') ids.insert(key);
    return ids;
  }
  // What is under these versions can never be read again.
  void destroy(const std::set<std::string>& ids) {
    for (const std::string& id : ids)
      REQUIRE(loop.run(control.remove("encryption", id, later())).has_value());
  }
  UploadId begin_upload(const std::string& key) {
    CreateUploadRequest create;
    create.bucket = b, create.key = key;
    const UploadId id = loop.run(store->uploads().create(std::move(create), later())).value().id;
    for (uint32_t number : {1, 2}) {
      UploadPartRequest part{b, key, id, number};
      TextBody body(sample(kPartBytes), std::string(32, 'a'));
      REQUIRE(loop.run(store->uploads().put_part(part, body, later())).has_value());
    }
    return id;
  }
  void end_upload(const std::string& key, UploadId id) {
    CompleteRequest complete;
    complete.bucket = b, complete.key = key, complete.upload = id;
    complete.parts = {{1, std::string(32, 'a'), {}}, {2, std::string(32, 'a'), {}}};
    REQUIRE(loop.run(store->uploads().complete(std::move(complete), later())).has_value());
  }
  ObjectInfo info(const std::string& key) {
    GetRequest request;
    request.bucket = b, request.key = key;
    return loop.run(store->head(request, later())).value().info;
  }
  Result<ObjectInfo> copy(std::string from, std::string to, Encryption::Kind kind) {
    CopyRequest request;
    request.source_bucket = request.bucket = b;
    request.source_key = std::move(from), request.key = std::move(to);
    request.encryption.kind = kind;
    if (kind == Encryption::Kind::kKms) request.encryption.key_name = "photos";
    return loop.run(store->copy(std::move(request), later()));
  }
};

}  // namespace

TEST_CASE_FIXTURE(RewrapFixture, "nothing needs the older versions of a key any more") {
  const std::string both = sample(kPartBytes) + sample(kPartBytes);
  REQUIRE(put("small", "some text").has_value());
  REQUIRE(put("empty", "").has_value());
  REQUIRE(put("large", sample(3 << 20)).has_value());
  end_upload("parts", begin_upload("parts"));
  REQUIRE(copy("parts", "copy", Encryption::Kind::kServer).has_value());
  REQUIRE(copy("small", "other", Encryption::Kind::kKms).has_value());
  const auto blocks_before = blocks.blocks;
  const ObjectInfo before = info("large");
  const std::set<std::string> old = versions();
  for (int turn = 0; turn < 2; ++turn) {
    rotate(), rotate("photos");
    pass();
  }
  EXPECT(rewrapper->progress(kServerKey)->done == 5);  // the second turn began anew
  EXPECT(rewrapper->progress(kServerKey)->unused_since);
  EXPECT(rewrapper->progress("photos")->done == 1);
  EXPECT(blocks.blocks == blocks_before);
  const ObjectInfo after = info("large");
  EXPECT(after.version == before.version);
  EXPECT(after.modified == before.modified);
  EXPECT(after.etag == before.etag);
  destroy(old);
  EXPECT(get("small") == "some text");
  EXPECT(get("empty") == "");
  EXPECT(get("large") == sample(3 << 20));
  EXPECT(get("parts") == both);
  EXPECT(get("copy") == both);
  EXPECT(get("other") == "some text");
}

TEST_CASE_FIXTURE(RewrapFixture, "past and locked versions are taken along as they are") {
  b = loop.run(store->buckets().set("b", "versioning", "Enabled", later())).value();
  b = loop.run(store->buckets().set("b", "object-lock", "Enabled", later())).value();
  const std::string first = put("k", "first").value().version_id;
  LockRequest lock;
  lock.bucket = b, lock.key = "k", lock.version = first;
  lock.lock.mode = Retention::kCompliance, lock.lock.until = WallTime{1'000'000'000'000'000};
  REQUIRE(loop.run(store->set_lock(lock, later())).has_value());
  REQUIRE(put("k", "second").has_value());
  REQUIRE(loop.run(store->remove({b, "k", "owner"}, later())).has_value());
  const std::set<std::string> old = versions();
  rotate();
  pass();
  EXPECT(rewrapper->progress(kServerKey)->done == 2);
  destroy(old);
  GetRequest request;
  request.bucket = b, request.key = "k", request.version = first;
  GetResult got = loop.run(store->get(std::move(request), later())).value();
  EXPECT(loop.run(got.body->next())->view() == "first");
  EXPECT(got.info.lock.mode == Retention::kCompliance);
  DeleteRequest removal;
  removal.bucket = b, removal.key = "k", removal.version = first;
  EXPECT(loop.run(store->remove(std::move(removal), later())).is(ErrorCode::kDenied));
}

TEST_CASE_FIXTURE(RewrapFixture, "who writes at the same time wins") {
  REQUIRE(put("k", "old").has_value());
  rotate();
  registers.round_trip = 100ms;
  std::optional<Result<bool>> outcome;
  auto rewrap = [](Store& of, BucketRef bucket, TimePoint until,
                   std::optional<Result<bool>>& result) -> Task<void> {
    result.emplace(co_await of.rewrapper().rewrap(OpenBucket(bucket), "k", "null", until));
  };
  scope.spawn(rewrap(*store, b, later(), outcome));
  loop.run_for(120ms);  // it has read the old row
  registers.round_trip = 0ms;
  REQUIRE(put("k", "new").has_value());
  loop.run_for(10s);
  REQUIRE(outcome.has_value());
  EXPECT(outcome->is(ErrorCode::kPreconditionFailed));
  EXPECT(get("k") == "new");
}

TEST_CASE_FIXTURE(RewrapFixture, "it says what it leaves, and why") {
  const UploadId id = begin_upload("unfinished");
  REQUIRE(put("k", "text").has_value());
  rotate();
  pass();
  const auto progress = rewrapper->progress(kServerKey);
  EXPECT_FALSE(progress->running);
  EXPECT_FALSE(progress->unused_since);
  REQUIRE(progress->left == 1);
  EXPECT(progress->why[0].starts_with("b/unfinished: incomplete multipart upload"));
  end_upload("unfinished", id);
  rotate();
  pass();
  EXPECT(rewrapper->progress(kServerKey)->unused_since);
}

TEST_CASE_FIXTURE(RewrapFixture, "another node goes on where one ended, and a disabled key waits") {
  REQUIRE(put("a", "text").has_value());
  REQUIRE(copy("a", "b", Encryption::Kind::kKms).has_value());
  rotate(), rotate("photos");
  REQUIRE(loop.run(keys.disable("photos", true, later())).has_value());
  EXPECT_FALSE(loop.run(rewrapper->pass(scope)).has_value());
  EXPECT(rewrapper->progress(kServerKey)->unused_since);
  restart();
  EXPECT(rewrapper->progress("photos")->running);
  REQUIRE(loop.run(keys.disable("photos", false, later())).has_value());
  pass();
  EXPECT(rewrapper->progress("photos")->unused_since);
  EXPECT(rewrapper->job().due() == false);
}

// Its body arrives while the key is rotated: it is written under the new version all the same.
TEST_CASE_FIXTURE(RewrapFixture, "a write that began before leaves nothing under the old version") {
  struct Slow : TextBody {
    using TextBody::TextBody;
    std::function<void()> meanwhile;
    Task<Result<BodyDigests>> finish() override {
      meanwhile();
      return TextBody::finish();
    }
  };
  REQUIRE(put("first", "makes the key").has_value());
  const std::set<std::string> old = versions();
  for (size_t size : {10, 2 << 20}) {
    PutRequest request;
    request.bucket = b, request.key = std::to_string(size);
    Slow body(sample(size));
    body.meanwhile = [this] {
      std::string key(kServerKey);
      scope.spawn([](EncryptionKeys& of, std::string name, TimePoint until) -> Task<void> {
        (void)co_await of.rotate(std::move(name), until);
      }(keys, std::move(key), later()));
    };
    loop.run_for(1s);
    REQUIRE(loop.run(store->put(std::move(request), body, later())).has_value());
  }
  rotate();
  pass();
  destroy(old);
  EXPECT(get("10") == sample(10));
  EXPECT(get(std::to_string(2 << 20)) == sample(2 << 20));
}
