// A data disk that fails under a running node.
#include "tests/unit/store/block/block_node.h"

using namespace covey;

namespace {

constexpr uint32_t kOnDiskBytes = 300'000;

// Block 0 is on the second disk, which also has the active segment.
struct TwoDiskNode {
  explicit TwoDiskNode(bool is_replicated = true) {
    node.options.dirs = {"/data", "/second"};
    node.options.is_replicated = [is_replicated] { return is_replicated; };
    REQUIRE(node.start());
    REQUIRE(put(0));
    REQUIRE(node.store->bytes_by_dir()[1] > 0);
  }
  ~TwoDiskNode() { node.stop(); }

  Status put(uint32_t index) { return node.put_now(block(1, index), kOnDiskBytes); }
  bool reads(uint32_t index) {
    const Result<Blob> got = node.get_now(block(1, index), 0, kOnDiskBytes);
    return got && got->view() == BlockNode::payload(block(1, index), kOnDiskBytes);
  }
  uint64_t look() { return loop.run(node.store->watch().look()).value(); }
  // Of block 0.
  std::string segment_path() const {
    const auto place = node.store->index().find(BlockNode::at(block(1, 0)));
    return "/second/segments/" + SegmentFiles::name(place.value().value().segment);
  }
  bool has_failed() const { return node.store->watch().failed_dirs().contains("/second"); }

  SimLoop loop;
  SimRng seed{1};
  BlockNode node{loop, seed, "a"};
};

}  // namespace

TEST_CASE("after a failed sync the write goes to another disk, and the first counts as missing") {
  TwoDiskNode t;
  t.node.host.disk.faults.fail_syncs = 1;
  REQUIRE(t.put(1));
  EXPECT(t.node.fatals == 0);
  EXPECT(t.has_failed());
  EXPECT_FALSE(t.node.store->index().has(BlockNode::at(block(1, 0))));
  EXPECT(t.node.store->damaged().reports(3) > 0);
  EXPECT(t.look() == 1);  // although its files are still listed
  for (uint32_t index = 2; index < 10; ++index) REQUIRE(t.put(index));
  EXPECT(t.node.store->bytes_by_dir()[1] == 0);
  t.node.host.disk.crash_dropping_all();
  t.node.stop();
  REQUIRE(t.node.start());
  for (uint32_t index = 0; index < 10; ++index) EXPECT(t.reads(index));
}

TEST_CASE("a disk that dies while it is only read is found, and a bad sector fails no disk") {
  TwoDiskNode t;
  t.node.host.disk.faults.fail_reads = 1;
  EXPECT(t.reads(0));
  EXPECT(t.look() == 0);
  EXPECT_FALSE(t.has_failed());
  t.node.host.disk.faults.dead_below = "/second";
  EXPECT_FALSE(t.reads(0));
  (void)t.look();
  EXPECT(t.has_failed());
}

TEST_CASE("the blocks of a file that cannot be opened are reported, and count again when it can") {
  TwoDiskNode t;
  std::vector<BlockKey> reported;
  SUBCASE("under the running node") {
    t.node.host.disk.faults.unopenable_below = t.segment_path();
    t.node.store->damaged().on_damaged([&](const BlockKey& key) { reported.push_back(key); });
    (void)t.look();
    EXPECT_FALSE(t.reads(0));
    EXPECT(t.look() == 1);
    EXPECT(reported == std::vector{BlockNode::at(block(1, 0))});
  }
  SUBCASE("at a start") {
    t.node.host.disk.faults.unopenable_below = t.segment_path();
    REQUIRE(t.loop.run(t.node.kv->fold()));
    t.node.stop();
    REQUIRE(t.node.start());
    EXPECT(t.node.store->damaged().reports(3) == 1);
  }
  EXPECT_FALSE(t.node.store->index().has(BlockNode::at(block(1, 0))));
  EXPECT(t.node.store->watch().unreadable().size() == 1);
  EXPECT(t.node.store->watch().is_usable("/second"));
  t.node.host.disk.faults.unopenable_below.clear();
  (void)t.look();
  EXPECT(t.reads(0));
  EXPECT(t.node.store->watch().unreadable().empty());
}

TEST_CASE("a disk that has become read-only is still read") {
  TwoDiskNode t;
  t.node.host.disk.faults.read_only_below = "/second";
  EXPECT(t.look() == 0);
  EXPECT(t.reads(0));
}

TEST_CASE("a read error that compaction or a read of the head meets leads to a repair") {
  TwoDiskNode t;
  SUBCASE("compaction") {
    REQUIRE(t.node.put_now(block(2, 0), 2 * kOnDiskBytes));
    REQUIRE(t.node.put_now(block(3, 0), kOnDiskBytes));  // closes the segment
    REQUIRE(t.node.drop_now(block(2, 0)));
    t.node.host.disk.faults.dead_below = t.segment_path();
    EXPECT(t.loop.run(t.node.store->compact_one()).is(ErrorCode::kIo));
  }
  SUBCASE("head") {
    t.node.host.disk.faults.dead_below = t.segment_path();
    EXPECT_FALSE(t.loop.run(t.node.store->head_of(BlockNode::at(block(1, 0)))));
  }
  EXPECT(t.node.store->damaged().reports(3) == 1);
  EXPECT_FALSE(t.node.store->index().has(BlockNode::at(block(1, 0))));
}

TEST_CASE("a failed disk is fatal if it is the first one, or if no other node has copies") {
  for (const bool is_replicated : {true, false}) {
    TwoDiskNode t(is_replicated);
    t.node.host.disk.faults.dead_below = is_replicated ? "/" : "/second";
    EXPECT(t.put(1).is(ErrorCode::kIo));
    EXPECT(t.node.fatals == 1);
  }
}

TEST_CASE("the copies of a failed disk leave space for the journal") {
  TwoDiskNode t;
  SimDisk& disk = t.node.host.disk;
  disk.faults.dead_below = "/second", disk.faults.capacity_bytes = 60 * kMiB;
  Status put;
  for (uint32_t index = 1; put; ++index) put = t.put(index);
  EXPECT(put.is(ErrorCode::kNoSpace));
  EXPECT(disk.used_bytes() <= 57 * kMiB);
}

TEST_CASE("a recount includes the blocks that come and go between its pages") {
  TwoDiskNode t;
  SegmentFiles files(t.node.host.disk, {"/unused"}, 1);
  BlockIndex index(*t.node.kv, files);
  files.add(2).used = files.add(2).dead = 10'000;
  const auto change = [&](uint8_t version, bool adds) {
    const BlockKey key{0, block(version, 0)};
    const BlockPlace place{.segment = 2, .payload_bytes = 1U << version};
    REQUIRE((adds ? index.add(key, place, WriteBatch()) : index.lose(key, place)));
  };
  for (uint8_t version = 2; version <= 5; ++version) change(version, true);
  REQUIRE(t.loop.run(index.recount(2)).value().more);
  change(1, true), change(2, false), change(4, false), change(6, true);
  REQUIRE_FALSE(t.loop.run(index.recount(100)).value().more);
  EXPECT(index.bytes_of(0) == 2 + 8 + 32 + 64);
  EXPECT(index.live_bytes() == index.bytes_of(0));
  EXPECT(index.dead_bytes() == 10'000 - index.live_bytes());
}
