// When disks are sampled, what a sample finds, and what is trusted afterwards.
#include "store/sync/disk_probe.h"

#include "proto/protocol.h"
#include "tests/unit/store/block/block_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr uint32_t kProbedBlocks = 200, kProbedBytes = 200'000;  // 40 segments

// Node 0 has a probe.
struct ProbedCluster : BlockCluster {
  ProbedCluster() : BlockCluster(5) {
    for (uint32_t i = 0; i < kProbedBlocks; ++i)
      REQUIRE(put(0, block(static_cast<uint8_t>(i), 0), kProbedBytes));
    loop.run_for(30s);
    REQUIRE(scrub.open());
    jobs.start(scope, scrub.job());
    EXPECT_FALSE(probe.trusts_disks());
    probe.start(jobs, scope);
    loop.run_for(30s);
    REQUIRE(probe.trusts_disks());
  }
  ~ProbedCluster() {
    scope.request_stop();
    loop.run(scope.join());
  }
  Status confirm() {
    loop.run_for(1ms);
    return loop.run(probe.confirm(loop.now(), loop.after(kSampleWithin)));
  }
  // Of every segment: flips a bit in every 4 KiB, or keeps only the start and fills up with zeros.
  void ruin(bool with_zeros) {
    SimFiles::Folder files = disk.copy_folder("/data/segments");
    for (auto& [name, inode] : files) {
      const uint64_t size = inode->size(), written = inode->written_bytes();
      for (uint64_t at = 1000; !with_zeros && at < written; at += 4096) inode->flip_bit(at, 0);
      if (with_zeros) inode->cut(kSegmentHeaderBytes), inode->set_size(size, 0);
    }
    disk.put_folder("/data/segments", files);  // the files that are open stay intact
  }

  BlockMember& member = nodes[0];
  SimDisk& disk = member.node.host.disk;
  BlockRepair repair{member.node.host.runtime(), *member.node.kv, member.topology, *member.service};
  Scrub scrub{
      member.node.host.runtime(), *member.node.kv, member.topology, *member.service, repair, {}};
  DiskProbe probe{loop, *member.node.store, scrub};
  Jobs jobs{loop};
  Scope scope;
};

}  // namespace

TEST_CASE_FIXTURE(ProbedCluster,
                  "a disk is sampled on request and while awake, but not when idle") {
  const uint64_t before = disk.bytes_read();
  const TimePoint first = probe.last_read(0).value();
  loop.run_for(1h);
  EXPECT(disk.bytes_read() == before);
  REQUIRE(put(0, block(250, 0)));
  loop.run_for(30s);
  const TimePoint second = probe.last_read(0).value();
  EXPECT(second > first);
  REQUIRE(put(0, block(251, 0)));
  loop.run_for(30s);
  EXPECT(probe.last_read(0) == second);
  EXPECT(confirm());
  EXPECT(probe.last_read(0) > second);
}

TEST_CASE_FIXTURE(ProbedCluster,
                  "after a bad sample the disks are not trusted until a scrub ends") {
  SUBCASE("zeros") { ruin(true); }
  SUBCASE("flipped bits") { ruin(false); }
  scrub.pause(true);
  EXPECT_FALSE(confirm());
  loop.run_for(1h);
  REQUIRE_FALSE(probe.trusts_disks());
  scrub.pause(false);
  REQUIRE(loop.run_until([&] { return probe.trusts_disks(); }, 1h));
  loop.run_for(10min);
  for (uint32_t i = 0; i < kProbedBlocks; ++i)
    EXPECT(member.node.get_now(block(static_cast<uint8_t>(i), 0), 0, kProbedBytes));
  EXPECT(confirm());
  EXPECT(probe.findings() == 1);
}

TEST_CASE_FIXTURE(ProbedCluster, "garbage and a single failed read are no damage") {
  for (uint32_t i = 0; i < kProbedBlocks; ++i)
    if (i % 3 != 0) REQUIRE(member.node.drop_now(block(static_cast<uint8_t>(i), 0)));
  for (int i = 0; i < 20; ++i) {
    disk.faults.fail_reads = 1;
    EXPECT(confirm());
  }
  EXPECT(probe.findings() == 0);
}

TEST_CASE_FIXTURE(ProbedCluster, "a block that is replaced during a sample is no damage") {
  for (uint32_t i = 1; i < kProbedBlocks; ++i)
    REQUIRE(member.node.drop_now(block(static_cast<uint8_t>(i), 0)));
  disk.faults.latency_min = disk.faults.latency_max = 4ms;
  const auto sample_after = [](ProbedCluster& cluster, Duration delay) -> Task<void> {
    co_await cluster.loop.sleep(delay);
    (void)co_await cluster.probe.confirm(cluster.loop.now(), cluster.loop.after(kSampleWithin));
  };
  uint8_t live = 0;
  for (uint8_t next = kProbedBlocks; next < kProbedBlocks + 40; live = next++) {
    scope.spawn(sample_after(*this, 1ms * (next - kProbedBlocks)));
    REQUIRE(put(0, block(next, 0)));
    REQUIRE(member.node.drop_now(block(live, 0)));
    loop.run_for(10s);
  }
  EXPECT(probe.findings() == 0);
  EXPECT(confirm());
}

TEST_CASE_FIXTURE(ProbedCluster, "a disk that hangs confirms nothing") {
  disk.faults.stalls_until = loop.after(5min);
  EXPECT_FALSE(confirm());
  loop.run_for(1min);
  EXPECT_FALSE(probe.trusts_disks());
  loop.run_for(5min);
  EXPECT(confirm());
}

TEST_CASE("a node that leaves keeps a block until a sample shows that the others can read theirs") {
  BlockCluster c(6, 4);
  REQUIRE(c.put(0, block(1, 0)));
  c.loop.run_for(30s);
  auto without_first = std::make_shared<LayoutState>(*c.state(2, {1, 2}));
  without_first->level = kClusterLevel;
  for (BlockMember& member : c.nodes) member.topology.adopt(without_first);
  for (const size_t at : {1, 2})
    for (const std::string& path : c.nodes[at].node.host.disk.paths())
      if (path.ends_with(".seg")) c.nodes[at].node.host.disk.flip_bit(path, 1000, 0);
  HandOver hand_over(c.nodes[0].node.host.runtime(), c.nodes[0].topology, *c.nodes[0].service);
  REQUIRE(c.loop.run(hand_over.purge(kHome, c.loop.after(1min))));
  EXPECT_FALSE(c.holds(0, block(1, 0)));
  for (const size_t at : {1, 2}) EXPECT(c.nodes[at].node.get_now(block(1, 0), 0, 20000));
}
