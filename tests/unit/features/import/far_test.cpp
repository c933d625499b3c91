// Far bodies: what readers get, and what is kept.
#include "base/async/together.h"
#include "tests/unit/features/import/fixture.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct FarFixture : ImportFixture {
  BodyFetcher::Order order_for(const std::string& key) {
    return {b, key, *loop.run(store->linked().current(b, key, later())).value(), old, {}};
  }
  Result<Fetched> fetch(const std::string& key) {
    return loop.run(store->far().fetch(order_for(key)));
  }
  const std::string body = sample(3'000'000);
};

}  // namespace

TEST_CASE_FIXTURE(FarFixture, "a far body is read there once, for all who wait, and kept") {
  old->write("k", "v", body, 77);
  pass();
  const ObjectInfo before = info("k").value();
  std::vector<Task<Result<GetResult>>> readers;
  for (int i = 0; i < 5; ++i) readers.push_back(store->get({b, "k"}, later()));
  REQUIRE(loop.run(together(std::move(readers))));
  old->keys.clear();
  EXPECT((get("k").value() == body && old->opens == 1 && far_versions() == 0));
  const ObjectInfo after = info("k").value();
  EXPECT((after.version_id == "v" && after.etag == before.etag && after.modified.ms == 77));
}

TEST_CASE_FIXTURE(FarFixture, "a large body is passed on, and comes with its parts") {
  store->far().awaited_bytes = 100'000;
  old->write("k", "v", body, 1, {2'000'000, 1'000'000, 0});
  pass();
  auto part_sizes = [this] {
    std::vector<uint64_t> sizes;
    const auto parts = loop.run(store->object_parts(b, "k", std::nullopt, 0, 10, later())).value();
    for (const PartInfo& part : parts) sizes.push_back(part.size);
    return sizes;
  };
  EXPECT(part_sizes() == old->keys["k"][0].parts);
  GetRequest second{b, "k"};
  second.part_number = 2;
  EXPECT(loop.run(store->head(second, later()))->first == 2'000'000);
  EXPECT(get("k", RangeSpec{2'500'000, 2'500'009}).value() == body.substr(2'500'000, 10));
  loop.run(scope.join());
  EXPECT((far_versions() == 0 && get("k").value() == body));
  EXPECT(part_sizes() == old->keys["k"][0].parts);
  EXPECT(info("k")->etag == old->keys["k"][0].listed.etag);
}

TEST_CASE_FIXTURE(FarFixture, "a multipart body goes on after a break") {
  old->write("k", "v", body, 1, {1'000'000, 1'000'000, 1'000'000});
  pass();
  old->opens_allowed = 2;
  EXPECT(fetch("k").is(ErrorCode::kUnavailable));
  old->opens_allowed = 3;
  EXPECT(fetch("k").value() == Fetched::kGood);
  EXPECT(get("k").value() == body);
}

TEST_CASE_FIXTURE(FarFixture, "a body that comes late undoes nothing") {
  SUBCASE("with versions") {}
  SUBCASE("without") { old->bucket_settings.clear(); }
  const std::string id = old->bucket_settings.empty() ? "" : "v";
  for (const char* key : {"written", "deleted", "tagged"}) old->write(key, id, body, 1);
  pass();
  std::vector<BodyFetcher::Order> orders;
  for (const char* key : {"written", "deleted", "tagged"}) orders.push_back(order_for(key));
  REQUIRE((put("written", "new") && remove("deleted")));
  REQUIRE(loop.run(store->set_tags(b, "tagged", std::nullopt, {{"a", "b"}}, later())));
  for (BodyFetcher::Order& order : orders) (void)loop.run(store->far().fetch(std::move(order)));
  EXPECT(get("written").value() == "new");
  EXPECT(get("deleted").is(ErrorCode::kNoSuchKey));
  EXPECT((info("tagged")->tags.size() == 1 && far_versions() == 0));
}

TEST_CASE_FIXTURE(FarFixture, "an old store that hangs or has lost the body gives a clear error") {
  for (const char* key : {"small", "lost"}) old->write(key, "v", body, 1);
  old->write("large", "v", sample(9 * kMiB), 1);
  pass();
  old->keys.erase("lost");
  EXPECT(get("lost").is(ErrorCode::kCorrupt));
  old->silent_for = 60s;
  for (const char* key : {"small", "large"}) {
    const TimePoint asked = loop.now();
    EXPECT(get(key).is(ErrorCode::kUnavailable));
    EXPECT(loop.now() - asked < 5s);
  }
}

TEST_CASE_FIXTURE(FarFixture, "a body that does not fit its ETag is read twice, and named") {
  old->write("whole", "v", body, 1).body[7] ^= 1;
  old->write("parts", "v", body, 1, {2'000'000, 1'000'000}).body[7] ^= 1;
  pass();
  EXPECT((fetch("whole").value() == Fetched::kUnproven && old->opens == 2));
  EXPECT((fetch("parts").value() == Fetched::kUnproven && old->opens == 6));
}

TEST_CASE_FIXTURE(FarFixture, "a reader leaves a body that does not fit its ETag to the import") {
  std::vector<uint64_t> parts;
  SUBCASE("whole") {}
  SUBCASE("in parts") { parts = {2'000'000, 1'000'000}; }
  std::string& damaged = old->write("k", "v", body, 1, parts).body;
  damaged[7] ^= 1;
  pass();
  EXPECT((get("k").value() == damaged && far_versions() == 1));
  const size_t opens = old->opens;
  EXPECT((get("k").value() == damaged && old->opens == opens + 1));
  EXPECT((fetch("k").value() == Fetched::kUnproven && far_versions() == 0));
}

TEST_CASE_FIXTURE(FarFixture, "a part that was damaged on its way is replaced") {
  old->write("k", "v", body, 1, {2'000'000, 1'000'000}).body[7] ^= 1;
  pass();
  old->opens_allowed = 1;
  EXPECT(!fetch("k"));
  old->keys["k"][0].body = body, old->opens_allowed = SIZE_MAX;
  EXPECT(fetch("k").value() == Fetched::kGood);
  EXPECT(get("k").value() == body);
}

TEST_CASE_FIXTURE(FarFixture, "a copy of a far version has a body and an id of its own") {
  store->far().awaited_bytes = 0;
  old->write("k", "v", body, 1);
  pass();
  CopyRequest request{b, "k"};
  request.bucket = b, request.key = "copy";
  const ObjectInfo copy = loop.run(store->copy(std::move(request), later())).value();
  EXPECT((copy.version_id != "v" && copy.copied_version_id == "v"));
  old->opens_allowed = 0;
  EXPECT(get("copy").value() == body);
}

TEST_CASE_FIXTURE(FarFixture, "the way back first saves the version that it would replace there") {
  old->bucket_settings.clear();
  old->write("k", "", body, 1);
  pass();
  b = loop.run(store->buckets().set("old", "versioning", "Enabled", later())).value();
  REQUIRE(put("k", "new"));
  EXPECT(loop.run(store->far().save_null(b, "k")).value());
  EXPECT(!loop.run(store->far().save_null(b, "k")).value());
  EXPECT(far_versions() == 0);
}
