// What writes do to the rows of a key with versions. Clients' view of it is in
// tests/s3/test_versions.py.
#include "proto/protocol.h"
#include "store/objects/reclaim/reclaim.h"
#include "store/objects/versions/order.h"
#include "store/objects/versions/version_name.h"
#include "tests/unit/store/objects/fixture.h"

using namespace covey;

namespace {

struct VersionsFixture : ObjectsFixture {
  VersionsFixture() { versioning("Enabled"); }
  void versioning(std::string status) {
    b = loop.run(store->buckets().set("b", "versioning", std::move(status), later())).value();
  }
  std::string write(std::string body) { return put("k", std::move(body)).value().version_id; }
  DeleteResult drop(std::optional<std::string> version = std::nullopt) {
    DeleteRequest request;
    request.bucket = b, request.key = "k", request.version = std::move(version);
    return loop.run(store->remove(std::move(request), later())).value();
  }
  Result<std::string> body(std::optional<std::string> version) {
    GetRequest request;
    request.bucket = b, request.key = "k", request.version = std::move(version);
    auto got = loop.run(store->get(std::move(request), later()));
    if (!got) return std::unexpected<Error>(got.error());
    std::string bytes;
    while (true) {
      Blob piece = loop.run(got->body->next()).value();
      if (piece.empty()) return bytes;
      bytes.append(piece.view());
    }
  }
  // Newest first; "-" before a delete marker.
  std::vector<std::string> list(size_t limit = 1000) {
    std::vector<std::string> found;
    ListVersionsRequest request;
    request.bucket = b, request.limit = limit;
    for (bool more = true; more;) {
      auto page = loop.run(store->list_versions(request, later())).value();
      for (const ListedVersion& one : page.versions) {
        EXPECT(one.latest == found.empty());
        found.push_back((one.deletion ? "-" : "") + one.version_id);
      }
      more = page.truncated;
      request.key_marker = page.next_key, request.version_marker = page.next_version;
    }
    return found;
  }
};

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("names of versions") {
  const VersionId id = VersionId::from_hex(std::string(32, 'a')).value();
  for (const VersionName& name : {VersionName{false, 7, id}, VersionName{false, 0, id}}) {
    auto read = parse_version(name.text());
    REQUIRE(read);
    EXPECT((!read->null && read->order == name.order && read->id == id));
  }
  EXPECT(parse_version("null")->null);
  for (const char* wrong :
       {"", "nul", "0000000000000007", "x000000000000007aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"})
    EXPECT(!parse_version(wrong));
}

TEST_CASE("keys of past versions sort by key, then newest first, and lead back to the head") {
  const std::string shard(kShardPrefixBytes, 's');
  const std::string zero("a\0b", 3);
  std::string before;
  for (const std::string& key : {shard + "a", shard + zero, shard + "a!", shard + "b"}) {
    for (uint64_t order : {9u, 2u, 1u, 0u}) {
      std::string now = version_key(key, order);
      EXPECT(before < now);
      EXPECT(head_key_of(now) == key);
      before = std::move(now);
    }
    EXPECT(before < versions_end(key));
  }
}

TEST_CASE_FIXTURE(VersionsFixture, "each write keeps what stood there") {
  const std::string one = write("one"), two = write("two");
  const DeleteResult marker = drop();
  EXPECT(marker.deletion);
  EXPECT((list() == Names{"-" + marker.version_id, two, one}));
  EXPECT((list(1) == list()));
  EXPECT(get("k").is(ErrorCode::kNoSuchKey));
  EXPECT(body(marker.version_id).is(ErrorCode::kDeleteMarker));
  EXPECT(body(one).value() == "one");
  EXPECT(body(two).value() == "two");
}

TEST_CASE_FIXTURE(VersionsFixture, "the next newest comes back when the newest is removed") {
  const std::string one = write("one"), two = write("two"), three = write("three");
  drop(two);
  drop(three);
  EXPECT((list() == Names{one}));
  EXPECT(get("k").value() == "one");
  // No order is given again, and what was removed below the new one stays away.
  const std::string four = write("four");
  EXPECT(parse_version(four)->order > parse_version(three)->order);
  EXPECT((list() == Names{four, one}));
  EXPECT(body(two).is(ErrorCode::kNoSuchVersion));
  drop(one);
  drop(four);
  EXPECT(list().empty());
  const std::string five = write("five");
  EXPECT((list() == Names{five}));
}

TEST_CASE_FIXTURE(VersionsFixture, "there is one null version at most") {
  const std::string one = write("one");
  versioning("Suspended");
  EXPECT(write("null 1") == "null");
  EXPECT(write("null 2") == "null");
  EXPECT((list() == Names{"null", one}));
  versioning("Enabled");
  const std::string two = write("two");
  versioning("Suspended");
  EXPECT(write("null 3") == "null");
  EXPECT((list() == Names{"null", two, one}));
  EXPECT(body("null").value() == "null 3");
  // The row of the one before is still there; the next write takes it away.
  versioning("Enabled");
  const std::string three = write("three");
  EXPECT((list() == Names{three, "null", two, one}));
  drop("null");
  EXPECT((list() == Names{three, two, one}));
  EXPECT(body("null").is(ErrorCode::kNoSuchVersion));
}

TEST_CASE_FIXTURE(VersionsFixture, "the null version under a removed head is the head again") {
  versioning("Suspended");
  write("null");
  versioning("Enabled");
  const std::string one = write("one"), two = write("two");
  drop(one);
  drop(two);
  EXPECT((list() == Names{"null"}));
  EXPECT(get("k").value() == "null");
  versioning("Suspended");
  write("new null");
  EXPECT((list() == Names{"null"}));
  EXPECT(get("k").value() == "new null");
  drop("null");
  EXPECT(list().empty());
}

TEST_CASE_FIXTURE(ObjectsFixture, "what was there before the bucket had versions is null") {
  REQUIRE(put("k", "old").has_value());
  EXPECT(put("k", "old").value().version_id.empty());
  b = loop.run(store->buckets().set("b", "versioning", "Enabled", later())).value();
  const std::string fresh = put("k", "new").value().version_id;
  GetRequest request;
  request.bucket = b, request.key = "k", request.version = "null";
  EXPECT(loop.run(store->head(request, later())).value().info.version_id == "null");
  DeleteRequest gone;
  gone.bucket = b, gone.key = "k", gone.version = fresh;
  REQUIRE(loop.run(store->remove(std::move(gone), later())).has_value());
  EXPECT(get("k").value() == "old");
}

TEST_CASE_FIXTURE(VersionsFixture, "a lookup and a listing take one trip each to far replicas") {
  const std::string one = write("one");
  write("two");
  registers.round_trip = std::chrono::milliseconds(20);
  const TimePoint before = loop.now();
  EXPECT(body(one).value() == "one");
  EXPECT(loop.now() - before == registers.round_trip);
  EXPECT(list().size() == 2);
  EXPECT(loop.now() - before == 3 * registers.round_trip);  // heads, then what is behind them
}

TEST_CASE_FIXTURE(VersionsFixture, "no order is given twice, and the old ones lie below") {
  auto order_of = [](const std::string& id) { return parse_version(id).value().order; };
  topology.set_level(kOrderLevel - 1);
  const std::string old = write("of an older release");
  EXPECT(order_of(old) == 1);
  topology.set_level(kOrderLevel);
  const std::string first = write("first"), second = write("second");
  EXPECT(order_of(first) == first_order(b->id, host.clock.wall_now()));
  EXPECT(order_of(second) == order_of(first) + (1 << kOrderMarkBits));
  drop(second);
  const std::string third = write("third");
  EXPECT(order_of(third) > order_of(second));
  EXPECT(list() == std::vector{third, first, old});
  for (const std::string& id : {third, first, old}) drop(id);
  const std::string fourth = write("fourth");  // in the same millisecond
  EXPECT(order_of(fourth) > order_of(third));
  EXPECT(list() == std::vector{fourth});
}

TEST_CASE("a wrong clock leaves room for more versions") {
  const BucketId bucket;
  EXPECT(first_order(bucket, {-5}) == kOrderOfCovey);
  const uint64_t late = first_order(bucket, {INT64_MAX});
  EXPECT(next_order(late, kOrderOfCovey) > late);
  EXPECT(next_order(late | 9, 0) == late + (1 << kOrderMarkBits) + 9);  // through an older gateway
}
