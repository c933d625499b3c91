// When a start may rely on the checkpoint, and when it must not. crash_test.cpp checks the counts.
#include "tests/unit/store/block/block_node.h"

using namespace covey;

namespace {

constexpr uint32_t kCheckpointedBlocks = 40, kCheckpointedBytes = 200'000;

// A node with ten segments and a checkpoint. A start opens the newest file and one more.
struct CheckpointedNode {
  CheckpointedNode() {
    node.options.open_files_max = 1;
    REQUIRE(node.start());
    REQUIRE(loop.run(BlockNode::save_checkpoint(node)));
    for (uint32_t i = 0; i < kCheckpointedBlocks; ++i)
      REQUIRE(node.put_now(block(1, i), kCheckpointedBytes));
    REQUIRE(loop.run(node.kv->durable(node.kv->visible_version())));
  }
  ~CheckpointedNode() { node.stop(); }

  std::string file_of(uint32_t index) const {
    const auto place = node.store->index().find(BlockNode::at(block(1, index)));
    return "/data/segments/" + SegmentFiles::name(place.value().value().segment);
  }
  bool has(uint32_t index) const { return node.store->index().has(BlockNode::at(block(1, index))); }
  bool starts_from_checkpoint() {
    REQUIRE(node.start());
    return node.store->watch().uses_checkpoint();
  }

  SimLoop loop;
  SimRng seed{1};
  BlockNode node{loop, seed, "a"};
};

}  // namespace

TEST_CASE("checkpoint: a power cut costs no scan, and blocks without rows are found") {
  CheckpointedNode t;
  REQUIRE(t.node.put_now(block(1, kCheckpointedBlocks), 5000));
  const uint64_t live = t.node.store->index().live_bytes();
  t.node.cut_power();
  EXPECT(t.starts_from_checkpoint());
  EXPECT(t.node.recovered.size() == 1);
  EXPECT(t.node.store->index().live_bytes() == live);
  for (uint32_t i = 0; i <= kCheckpointedBlocks; ++i) EXPECT(t.has(i));
}

TEST_CASE("checkpoint: it is valid for the next start only") {
  CheckpointedNode t;
  t.node.cut_power();
  ++t.node.options.boot;  // an older release has run
  EXPECT_FALSE(t.starts_from_checkpoint());
}

TEST_CASE("checkpoint: a damaged block ends it") {
  CheckpointedNode t;
  const BlockKey key = BlockNode::at(block(1, 0));
  const BlockPlace place = t.node.store->index().find(key).value().value();
  REQUIRE(t.node.store->damaged().set_aside(key, place, {ErrorCode::kCorrupt, "bad", {}}));
  REQUIRE(t.node.drop_now(block(2, 0)));
  t.loop.run_for(std::chrono::seconds(1));
  t.node.cut_power();
  EXPECT_FALSE(t.starts_from_checkpoint());
  EXPECT_FALSE(t.has(0));
}

TEST_CASE("checkpoint: an older copy of the newest segment does not match") {
  CheckpointedNode t;
  // With an empty limit, no other rule opens the file.
  t.node.options.open_files_max = 0;
  const std::string newest = t.file_of(kCheckpointedBlocks - 1);
  t.node.cut_power();
  t.node.host.disk.cut_file(newest, 1000);
  EXPECT_FALSE(t.starts_from_checkpoint());
  EXPECT_FALSE(t.has(kCheckpointedBlocks - 1));
}

TEST_CASE("checkpoint: it matches only with the files that were missing when it was written") {
  CheckpointedNode t;
  const std::string first = t.file_of(0), shortened = t.file_of(20);
  const auto move = [&t](const std::string& from, const std::string& to) {
    REQUIRE(t.loop.run(t.node.host.disk.rename(from, to)));
    REQUIRE(t.loop.run(t.node.host.disk.sync_dir("/data/segments")));
  };
  t.node.stop();
  move(first, first + ".away");
  t.node.host.disk.cut_file(shortened, 1000);
  EXPECT_FALSE(t.starts_from_checkpoint());
  REQUIRE(t.loop.run(BlockNode::save_checkpoint(t.node)));
  REQUIRE(t.node.put_now(block(2, 0), 5000));
  t.node.cut_power();
  EXPECT(t.starts_from_checkpoint());
  EXPECT_FALSE(t.has(0));
  EXPECT_FALSE(t.has(20));
  REQUIRE(t.loop.run(BlockNode::save_checkpoint(t.node)));
  t.node.stop();
  move(first + ".away", first);
  EXPECT_FALSE(t.starts_from_checkpoint());
  EXPECT(t.has(0));
}

TEST_CASE("checkpoint: a removed segment that returns without its records does not match") {
  CheckpointedNode t;
  const std::string first = t.file_of(0);
  const BlockPlace place = t.node.store->index().find(BlockNode::at(block(1, 0))).value().value();
  WriteBatch removal;
  removal.erase(SegmentFiles::row_key(place.segment));
  REQUIRE(t.loop.run(t.node.kv->write(std::move(removal))));
  t.node.cut_power();
  const uint64_t size = t.node.host.disk.file_size(first);
  const auto file = t.loop.run(t.node.host.disk.open(first, Disk::Open::kReadWrite)).value();
  REQUIRE(t.loop.run(file->write_sync(0, {Blob::own(std::string(size, '\0'))})));
  EXPECT_FALSE(t.starts_from_checkpoint());
}

TEST_CASE("checkpoint: a truncated file that the start has not opened is found before any proof") {
  CheckpointedNode t;
  t.node.options.open_files_max = 0;
  const std::string first = t.file_of(0);
  t.node.cut_power();
  t.node.host.disk.cut_file(first, 1000);
  EXPECT(t.starts_from_checkpoint());
  SegmentWatch& watch = t.node.store->watch();
  EXPECT(watch.check_measured().is(ErrorCode::kUnavailable));
  Scope scope;
  const Job job = watch.job();
  REQUIRE(t.loop.run(job.pass(scope)));
  EXPECT(watch.check_measured());
  EXPECT_FALSE(t.has(0));
  EXPECT(t.node.store->damaged().reports(3) > 0);
}

TEST_CASE("checkpoint: there is none while a file that has returned may have unindexed blocks") {
  CheckpointedNode t;
  REQUIRE(t.node.put_now(block(1, kCheckpointedBlocks), 5000));
  const std::string newest = t.file_of(kCheckpointedBlocks);
  t.node.cut_power();
  REQUIRE(t.loop.run(t.node.host.disk.rename(newest, "/data/away")));
  EXPECT_FALSE(t.starts_from_checkpoint());
  REQUIRE(t.loop.run(t.node.host.disk.rename("/data/away", newest)));
  REQUIRE(t.loop.run(t.node.store->watch().look()));
  EXPECT(t.loop.run(BlockNode::save_checkpoint(t.node)).is(ErrorCode::kUnavailable));
  t.node.stop();
  EXPECT_FALSE(t.starts_from_checkpoint());
  EXPECT(t.has(kCheckpointedBlocks));
}

TEST_CASE("segments: a position does not pass the records whose rows are still deferred") {
  constexpr uint32_t kTogether = 200;  // only the rows of the first ones start a commit
  CheckpointedNode t;
  Scope scope;
  auto put = [](BlockNode& node, BlockId id) -> Task<void> {
    const Status done = co_await BlockNode::put(*node.store, id, BlockNode::payload(id, 100));
    EXPECT(done);
  };
  for (uint32_t i = 0; i < kTogether; ++i) scope.spawn(put(t.node, block(2, i)));
  t.loop.run(scope.join());
  t.loop.run_for(std::chrono::seconds(1));
  t.node.cut_power();
  REQUIRE(t.node.start());
  EXPECT(t.node.recovered.size() < kTogether / 2);
  EXPECT(t.node.store->index().has_record(BlockNode::at(block(2, 0)), kTogether));
}
