// What replicas count of their buckets: through writes, merges, purges, and while they count anew.
#include "store/register/usage.h"
#include "store/sync/purge.h"
#include "tests/unit/store/sync/sync_cluster.h"

namespace covey {
namespace {

BucketId bucket_named(char name) {
  BucketId id;
  id.bytes.fill(static_cast<uint8_t>(name));
  return id;
}
std::string key_in(char bucket, const std::string& name) {
  return std::string(bucket_named(bucket).view()) + name;
}

UsageRows& usage_at(SyncCluster& c, size_t at) {
  return c.nodes[at]->now->service->acceptor().usage();
}
// Until nothing is left to be counted.
void count(SyncCluster& c, size_t at) {
  for (bool more = true; more;) {
    auto some = c.loop.run(usage_at(c, at).count_some({0}));
    REQUIRE(some.has_value());
    more = *some;
  }
}
Usage held(SyncCluster& c, size_t at, char bucket) {
  auto all = usage_at(c, at).of(0);
  REQUIRE(all.has_value());
  return (*all)[bucket_named(bucket)];
}
Usage usage(int64_t objects, int64_t bytes) { return {.objects = objects, .bytes = bytes}; }

}  // namespace

TEST_CASE("writes count in their bucket, and a replica that was away counts what it pulls") {
  SyncCluster c;
  c.put(0, key_in('A', "1"), "four");
  EXPECT(usage_at(c, 0).of(0).is(ErrorCode::kUnavailable));
  for (size_t at : {0, 1, 2}) count(c, at);
  EXPECT(held(c, 0, 'A') == usage(1, 4));
  c.crash(2);
  c.put(0, key_in('A', "2"), "xx");
  c.put(0, key_in('A', "1"), "shorter");
  c.put(0, key_in('B', "1"), "x");
  EXPECT(held(c, 0, 'A') == usage(2, 9));
  c.remove(0, key_in('A', "2"));
  c.loop.run_for(std::chrono::seconds(1));
  c.start(2);
  CHECK(c.catch_up(2).caught_up());
  for (size_t at : {0, 1, 2}) {
    EXPECT(held(c, at, 'A') == usage(1, 7));
    EXPECT(held(c, at, 'B') == usage(1, 1));
  }
}

TEST_CASE("what is written while a partition is counted counts once") {
  SyncCluster c;
  const size_t rows = 2 * kUsageWalkRows + 10;
  for (size_t i = 0; i < rows; ++i) c.put(0, key_in('B', std::to_string(10'000 + i)), "x");
  auto some = c.loop.run(usage_at(c, 0).count_some({0}));
  REQUIRE(some.has_value());
  EXPECT_FALSE(usage_at(c, 0).counted(0));
  // Behind the walk and ahead of it: new, longer, gone.
  for (const char* name : {"1", "3"}) c.put(0, key_in('B', name), "xx");
  for (const char* name : {"10001", "12050"}) c.put(0, key_in('B', name), "xxx");
  for (const char* name : {"10002", "12051"}) c.remove(0, key_in('B', name));
  count(c, 0);
  const auto now = static_cast<int64_t>(rows);
  EXPECT(held(c, 0, 'B') == usage(now, now - 4 + 2 * 2 + 2 * 3));
}

TEST_CASE("a partition that is purged has to be counted anew") {
  SyncCluster c;
  c.put(0, key_in('A', "1"), "x");
  count(c, 0);
  std::function<bool()> never = [] { return false; };
  EXPECT(c.loop.run(purge_partition(*c.nodes[0]->now->kv, 0, never)).is(ErrorCode::kCancelled));
  c.nodes[0]->now->service->replica().purged(0);
  EXPECT_FALSE(usage_at(c, 0).counted(0));
  count(c, 0);
  EXPECT(held(c, 0, 'A') == usage(1, 1));
}

}  // namespace covey
