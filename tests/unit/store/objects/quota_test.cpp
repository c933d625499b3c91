// Quotas: of a bucket, of all buckets of a user, and what many writes at once may add.
#include "store/objects/quotas/quotas.h"

#include "tests/fake/memory_tables.h"
#include "tests/unit/store/objects/fixture.h"

namespace covey {
namespace {

Usage usage(int64_t objects, int64_t bytes) { return {.objects = objects, .bytes = bytes}; }

struct Limited : ObjectsFixture {
  MemoryTables control;
  size_t looks = 0;
  SizeBook book{loop, [this](TimePoint until) { return look(until); }};
  Quotas quotas{book, control};

  Limited() { store->admission().quotas = &quotas; }

  Task<Result<Sizes>> look(TimePoint until) {
    ++looks;
    Sizes sizes;
    CO_TRY(sizes.buckets, co_await store->buckets().all(until));
    for (const BucketRef& bucket : sizes.buckets) {
      ListVersionsRequest request;
      request.bucket = bucket;
      CO_TRY(ListVersionsResult page, co_await store->list_versions(std::move(request), until));
      for (const ListedVersion& one : page.versions)
        sizes.holds[bucket->id] +=
            usage(one.latest && !one.deletion, static_cast<int64_t>(one.object.size));
    }
    co_return sizes;
  }
  void limit(Quota quota) {
    b = loop.run(store->buckets().set("b", "quota", to_string(quota), later())).value();
  }
  void versioning(std::string status) {
    b = loop.run(store->buckets().set("b", "versioning", std::move(status), later())).value();
  }
  void drop(std::string key, std::string version) {
    DeleteRequest request;
    request.bucket = b, request.key = std::move(key), request.version = std::move(version);
    REQUIRE(loop.run(store->remove(std::move(request), later())).has_value());
  }
  bool fits_as_copy(const std::string& from, const std::string& to) {
    CopyRequest request;
    request.bucket = request.source_bucket = b;
    request.source_key = from, request.key = to;
    auto done = loop.run(store->copy(std::move(request), later()));
    if (!done) CHECK(done.error().detail == "QuotaExceeded");
    return done.has_value();
  }
  bool fits_in_parts(const std::string& key, size_t size) {
    CreateUploadRequest create;
    create.bucket = b, create.key = key;
    const UploadId upload =
        loop.run(store->uploads().create(std::move(create), later())).value().id;
    UploadPartRequest part;
    part.bucket = b, part.key = key, part.upload = upload, part.number = 1;
    TextBody body(std::string(size, 'x'));
    auto stored = loop.run(store->uploads().put_part(std::move(part), body, later()));
    if (!stored) CHECK(stored.error().detail == "QuotaExceeded");
    if (!stored) return false;
    CompleteRequest complete;
    complete.bucket = b, complete.key = key, complete.upload = upload;
    complete.parts.push_back({1, stored->etag, {}});
    return loop.run(store->uploads().complete(std::move(complete), later())).has_value();
  }
  bool fits(const std::string& key, size_t size) {
    auto done = put(key, std::string(size, 'x'));
    if (!done) CHECK(done.error().detail == "QuotaExceeded");
    return done.has_value();
  }
};

}  // namespace

TEST_CASE("a quota is kept as text, and refuses only what adds to a full one") {
  const Quota both{.bytes = 100, .objects = 5}, objects{.bytes = {}, .objects = 0};
  for (const Quota& quota : {both, objects, Quota()})
    EXPECT(parse_quota(to_string(quota)) == quota);
  EXPECT(check_quota(both, usage(4, 90), usage(1, 10), "it").has_value());
  EXPECT(check_quota(both, usage(4, 90), usage(1, 11), "it").error().detail == "QuotaExceeded");
  EXPECT(check_quota(both, usage(5, 90), usage(1, 0), "it").is(ErrorCode::kDenied));
  // Over it, since it was lowered.
  EXPECT(check_quota(both, usage(9, 900), usage(0, 0), "it").has_value());
  EXPECT(check_quota(both, usage(9, 900), usage(0, -5), "it").has_value());
  EXPECT_FALSE(check_quota(both, usage(9, 900), usage(0, 1), "it").has_value());
  EXPECT(percent_used(both, usage(1, 90)) == 90);
  EXPECT(percent_used(both, usage(5, 0)) == 100);
  EXPECT(percent_used(objects, usage(0, 0)) == 100);
  EXPECT(percent_used(Quota(), usage(9, 9)) == 0);
}

TEST_CASE("a bucket takes what its quota allows, and again when something was deleted") {
  Limited f;
  f.limit({.bytes = 10'000, .objects = 3});
  EXPECT(f.fits("a", 6000));
  EXPECT_FALSE(f.fits("b", 6000));
  EXPECT(f.fits("a", 6000));  // the same again
  EXPECT(f.fits("a", 5000));
  EXPECT(f.fits("b", 5000));
  EXPECT_FALSE(f.fits("c", 1));
  REQUIRE(f.remove("a").has_value());
  EXPECT(f.fits("c", 5000));
  EXPECT(f.fits("d", 0));
  EXPECT_FALSE(f.fits("e", 0));
  f.limit({.bytes = {}, .objects = 4});
  EXPECT(f.fits("e", 50'000));
  f.limit({});
  EXPECT(f.fits("f", 50'000));
}

TEST_CASE("a write that fits asks nobody, and what was let in counts at once") {
  Limited f;
  f.limit({.bytes = 10'000, .objects = {}});
  EXPECT(f.fits("a", 10));
  const size_t looks = f.looks;
  for (int i = 0; i < 9; ++i) EXPECT(f.fits("k" + std::to_string(i), 1000));
  EXPECT(f.looks == looks);
  EXPECT_FALSE(f.fits("z", 1000));
  EXPECT(f.looks == looks + 1);
  // Those under way, too; of one that fails nothing stays.
  auto first = f.quotas.admit(f.b, usage(1, 900));
  REQUIRE(first.has_value());
  EXPECT_FALSE(f.quotas.admit(f.b, usage(1, 900)).has_value());
  first.reset();
  EXPECT(f.quotas.admit(f.b, usage(1, 900)).has_value());
}

TEST_CASE("in a bucket with versions what is written over stays, and counts") {
  Limited f;
  f.versioning("Enabled");
  f.limit({.bytes = 10'000, .objects = 2});
  const std::string first = f.put("a", std::string(4000, 'x')).value().version_id;
  EXPECT(f.fits("a", 4000));
  EXPECT_FALSE(f.fits("a", 4000));
  EXPECT_FALSE(f.fits_as_copy("a", "a"));
  EXPECT_FALSE(f.fits_in_parts("a", 4000));
  EXPECT(f.fits("a", 2000));
  // A delete marker frees nothing, and what is put over it is one more object.
  REQUIRE(f.remove("a").has_value());
  EXPECT_FALSE(f.fits("a", 1));
  EXPECT(f.fits("b", 0));
  EXPECT(f.fits("c", 0));
  EXPECT_FALSE(f.fits("a", 0));
  // A version that is removed does.
  f.drop("a", first);
  EXPECT(f.fits("b", 3000));
  EXPECT(f.fits_in_parts("b", 1000));
  EXPECT_FALSE(f.fits("b", 1));
}

TEST_CASE("while versioning is suspended only the version null is replaced") {
  Limited f;
  f.limit({.bytes = 10'000, .objects = {}});
  REQUIRE(f.fits("a", 4000));  // "null" from before the bucket had versions
  f.versioning("Enabled");
  REQUIRE(f.fits("a", 5000));
  f.versioning("Suspended");
  EXPECT_FALSE(f.fits("a", 5001));
  EXPECT(f.fits("a", 5000));  // in the place of the 4000
  EXPECT_FALSE(f.fits("a", 5001));
  EXPECT(f.fits("a", 5000));
  REQUIRE(f.remove("a").has_value());  // the marker is "null" now
  EXPECT(f.fits("a", 5000));
  EXPECT_FALSE(f.fits("b", 1));
}

TEST_CASE("the quota of a user is for all buckets that the user owns") {
  Limited f;
  const BucketRef first = f.b;
  f.b = f.loop.run(f.store->buckets().create({"c", "owner", "us-east-1"}, f.later())).value();
  REQUIRE(f.loop.run(f.quotas.set_user("owner", {.bytes = 100, .objects = {}}, f.later())));
  EXPECT(f.fits("k", 60));
  f.b = first;
  EXPECT_FALSE(f.fits("k", 60));
  EXPECT(f.fits("k", 40));
  REQUIRE(f.loop.run(f.quotas.set_user("owner", Quota(), f.later())));
  EXPECT_FALSE(f.quotas.limits(*f.b));
  EXPECT(f.fits("k", 60));
}

}  // namespace covey
