// Comparisons that follow a change log. tests/sim/cluster/large_partitions_main.cpp has whole
// nodes.
#include "store/sync/audit.h"
#include "tests/unit/store/sync/sync_cluster.h"

using namespace covey;

namespace {

struct LogCluster : SyncCluster {
  LogCluster() {
    for (auto& node : nodes) node->now->sync->set_sizes({.page_rows = 7, .log_page_bytes = 50});
  }
  RowSyncReport follow() {
    return loop.run(nodes[2]->now->sync->catch_up(0, soon(600), nullptr, Compare::kChanges))
        .value();
  }
  void without_reader(const std::function<void()>& writes) {
    for (const size_t other : {0, 1}) net.cut_both(nodes[2]->id, nodes[other]->id);
    writes();
    loop.run_for(std::chrono::seconds(10));
    net.heal();
  }
  bool is_at_end() {
    return loop.run(nodes[2]->now->sync->same_roots(nodes[0]->id, {0}, soon(), Compare::kChanges))
        .value()
        .front();
  }
};

}  // namespace

TEST_CASE("change log: missed rows, tombstones and fences arrive, across stored pages") {
  LogCluster c;
  c.put(0, "old", "v");
  EXPECT_FALSE(c.is_at_end());
  EXPECT(c.follow().peers_by_log == 0);
  EXPECT(c.is_at_end());
  c.without_reader([&c] {
    for (size_t i = 1; i <= 40; ++i) c.put(0, std::string(5 * i, 'k'), "+v" + std::to_string(i));
    c.remove(0, "old");
    REQUIRE(c.loop.run(c.nodes[0]->now->service->fence(0, {c.rng.id<BucketId>(), 5}, c.soon())));
  });
  EXPECT_FALSE(c.is_at_end());
  const RowSyncReport report = c.follow();
  EXPECT(report.peers_by_log == 2);
  EXPECT(report.rows_pulled == 42);
  EXPECT(c.marks(2) == c.marks(0));
  EXPECT(c.is_at_end());
}

TEST_CASE("change log: a changed row gets the attachment that it lacks") {
  LogCluster c;
  c.follow();
  c.put(0, "a", "+v");
  c.loop.run_for(std::chrono::seconds(1));
  WriteBatch batch;
  batch.erase(attachment_store_key(0, test_version("+v"), "b"));
  REQUIRE(c.loop.run(c.nodes[2]->now->kv->write(std::move(batch))));
  EXPECT(c.follow().peers_by_log == 2);
  EXPECT(c.has_attachment(2, "+v", "b"));
}

TEST_CASE("change log: a write behind a running full comparison is not missed") {
  LogCluster c;
  for (int i = 0; i < 30; ++i) c.put(0, "k" + std::to_string(i), "v");
  c.loop.run_for(std::chrono::seconds(1));
  std::optional<RowComparison> paused;
  const auto step = [&] {
    return c.loop.run(c.nodes[2]->now->sync->catch_up(0, c.soon(0), &paused, Compare::kChanges));
  };
  while (!paused || paused->walks.back().behind.empty()) REQUIRE(step().is(ErrorCode::kTimeout));
  c.without_reader([&c] { c.put(0, "a", "v"); });
  while (paused) (void)step();
  REQUIRE(c.marks(2) != c.marks(0));
  EXPECT(c.follow().peers_by_log == 2);
  EXPECT(c.marks(2) == c.marks(0));
}

TEST_CASE("the audit's pause grows from an hour to a week, and a longer setting is kept") {
  using std::chrono::hours;
  EXPECT(audit_pause(hours(1), 0) == hours(1));
  EXPECT(audit_pause(hours(1), 2'000'000) == hours(20));
  EXPECT(audit_pause(hours(1), 50'000'000) == hours(168));
  EXPECT(audit_pause(hours(1680), 50'000'000) == hours(1680));
}
