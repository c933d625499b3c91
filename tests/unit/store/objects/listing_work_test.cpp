// How many rows a listing reads, when a bucket has many that it does not show.
#include <fmt/core.h>

#include "tests/unit/store/objects/stored_fixture.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr size_t kUnshown = 1600;

struct ListingWork : StoredFixture {
  ListingWork() { registers->replica().limit_walks({.page_rows = 32, .run_rows = 4}); }

  void delete_many(std::string_view prefix) {
    for (size_t i = 0; i < kUnshown; ++i) {
      DeleteRequest request;
      request.bucket = b, request.key = fmt::format("{}{:04}", prefix, i);
      REQUIRE(loop.run(store->remove(std::move(request), later())).has_value());
    }
    loop.run_for(1s);
  }
  void keep_versions() {
    b = loop.run(store->buckets().set("b", "versioning", "Enabled", later())).value();
  }
  // Sets `rows_read`.
  template <class T>
  Result<T> counted(Task<Result<T>> task) {
    const uint64_t before = registers->replica().rows_walked();
    Result<T> done = loop.run(std::move(task));
    rows_read = registers->replica().rows_walked() - before;
    return done;
  }
  ListResult list(size_t limit, std::string delimiter = "") {
    ListRequest request;
    request.bucket = b, request.limit = limit, request.delimiter = std::move(delimiter);
    return counted(store->list(request, later())).value();
  }
  ListUploadsResult uploads(std::string delimiter) {
    ListUploadsRequest request;
    request.bucket = b, request.limit = 10, request.delimiter = std::move(delimiter);
    return counted(store->uploads().list(request, later())).value();
  }

  uint64_t rows_read = 0;
};

}  // namespace

TEST_CASE("a second listing of ten keys does not read the deleted ones before them") {
  for (bool markers : {false, true}) {
    ListingWork t;
    if (markers) t.keep_versions();
    t.delete_many("deleted/");
    for (int i = 1000; i < 1400; ++i) t.put("z" + std::to_string(i));
    EXPECT(t.list(10).objects.at(9).key == "z1009");
    EXPECT(t.rows_read > kUnshown);
    for (const char* delimiter : {"", "/"}) {
      const ListResult page = t.list(10, delimiter);
      EXPECT(page.objects.at(9).key == "z1009");
      EXPECT(page.common_prefixes.empty());
      EXPECT(t.rows_read < kUnshown / 8);
    }
  }
}

TEST_CASE_FIXTURE(ListingWork, "deleted keys behind the end of the page are not walked") {
  keep_versions();
  for (const char* key : {"a1", "a2", "a3"}) put(key);
  delete_many("deleted/");
  const ListResult page = list(2);
  EXPECT((page.objects.size() == 2 && page.truncated));
  EXPECT(rows_read <= 8 * 32);
  EXPECT_FALSE(list(3).truncated);
}

TEST_CASE_FIXTURE(ListingWork, "a listing of versions and DeleteBucket jump over tombstones") {
  delete_many("deleted/");
  ListVersionsRequest request;
  request.bucket = b;
  for (int round = 0; round < 2; ++round)
    EXPECT(counted(store->list_versions(request, later())).value().versions.empty());
  EXPECT(rows_read < 8 * 4);
  EXPECT(counted(store->buckets().remove("b", later())).has_value());
  EXPECT(rows_read < 2 * 8 * 4);
}

TEST_CASE_FIXTURE(ListingWork, "DeleteBucket sees delete markers that a listing has jumped over") {
  keep_versions();
  delete_many("deleted/");
  EXPECT(list(10).objects.empty());
  EXPECT(loop.run(store->buckets().remove("b", later())).is(ErrorCode::kBucketNotEmpty));
}

TEST_CASE_FIXTURE(ListingWork, "a listing of uploads jumps over those that have ended") {
  for (size_t i = 0; i < kUnshown; ++i) {
    const std::string key = fmt::format("ended/{}", i);
    REQUIRE(loop.run(store->uploads().abort(b, key, start_upload(key), later())).has_value());
  }
  start_upload("open");
  loop.run_for(1s);
  for (int round = 0; round < 2; ++round) EXPECT(uploads("").uploads.size() == 1);
  EXPECT(rows_read < kUnshown / 8);
}

TEST_CASE_FIXTURE(ListingWork, "a listing of uploads does not read all under a common prefix") {
  for (size_t i = 0; i < kUnshown; ++i) start_upload(fmt::format("folder/{}", i));
  start_upload("open");
  const ListUploadsResult page = uploads("/");
  EXPECT(page.common_prefixes == std::vector<std::string>{"folder/"});
  EXPECT(page.uploads.size() == 1);
  EXPECT(rows_read < kUnshown / 8);
}

TEST_CASE_FIXTURE(ListingWork, "an ended upload is hidden only when every node knows hidden rows") {
  for (uint32_t level : {0u, kClusterLevel}) {
    topology.set_level(level);
    const UploadId id = start_upload("k");
    REQUIRE(loop.run(store->uploads().abort(b, "k", id, later())).has_value());
    auto read = registers->read(upload_key(b->space, "k", id), false, Fence{}, later());
    EXPECT(loop.run(std::move(read)).value().hidden == (level > 0));
    EXPECT(uploads("").uploads.empty());
  }
}
