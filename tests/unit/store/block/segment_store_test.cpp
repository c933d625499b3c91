#include "store/block/segment_store.h"

#include "base/core/crc32c.h"
#include "store/meta/keyspace.h"
#include "store/meta/refused.h"
#include "tests/unit/store/block/block_node.h"

using namespace covey;

TEST_CASE("the checksums of a block's chunks give the checksum that messages carry") {
  SimRng rng(1);
  std::string bytes(kBlockBytesMax, '\0');
  for (char& byte : bytes) byte = static_cast<char>(rng.next());
  for (const size_t size : {size_t{0}, size_t{1}, kChunkBytes - 1, kChunkBytes, kChunkBytes + 1,
                            bytes.size() - 1, bytes.size()}) {
    CAPTURE(size);
    const std::string_view block(bytes.data(), size);
    EXPECT(whole_crc(chunk_crcs_of(block), size) == crc32c(block));
  }
}

TEST_CASE("segments: put, ranges, restart, drop, space comes back") {
  SimLoop loop;
  SimRng seed(1);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  std::vector<uint32_t> sizes{0, 1, 5000, 65536, 65537, 200000, 300000};
  for (uint32_t i = 0; i < sizes.size(); ++i) REQUIRE(node.put_now(block(1, i), sizes[i]));
  for (uint32_t i = 0; i < 10; ++i) REQUIRE(node.put_now(block(2, i), 200000));
  node.stop();
  REQUIRE(node.start());
  for (uint32_t i = 0; i < sizes.size(); ++i) {
    BlockId id = block(1, i);
    std::string whole = BlockNode::payload(id, sizes[i]);
    Result<Blob> got = node.get_now(id, 0, sizes[i]);
    REQUIRE(got);
    EXPECT(got->view() == whole);
    for (uint32_t at = 0; at <= sizes[i]; at += 33333) {
      uint32_t size = std::min<uint32_t>(70000, sizes[i] - at);
      got = node.get_now(id, at, size);
      REQUIRE(got);
      EXPECT(got->view() == std::string_view(whole).substr(at, size));
    }
    EXPECT(node.get_now(id, sizes[i] + 1, 1).is(ErrorCode::kInvalid));
  }
  uint64_t used = node.store->index().live_bytes();
  REQUIRE(node.drop_now(block(2, 0)));
  EXPECT(node.get_now(block(2, 3), 0, 1).is(ErrorCode::kNotFound));
  EXPECT(node.put_now(block(2, 77), 5000).is(ErrorCode::kStale));
  EXPECT(node.store->index().live_bytes() < used - 2000000);
  EXPECT(node.store->index().dead_bytes() >= 2000000);
  uint64_t on_disk = node.host.disk.used_bytes();
  while (*loop.run(node.store->compact_one())) {
  }
  EXPECT(node.host.disk.used_bytes() < on_disk - 1000000);
  for (uint32_t i = 0; i < sizes.size(); ++i)
    EXPECT(node.get_now(block(1, i), 0, sizes[i])->view() ==
           BlockNode::payload(block(1, i), sizes[i]));
  node.stop();
  EXPECT(node.fatals == 0);
}

TEST_CASE("segments: of a block that two bring at the same time one record is garbage") {
  SimLoop loop;
  SimRng seed(6);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  REQUIRE(node.put_now(block(1, 0), 9000));
  uint64_t one = node.store->index().live_bytes();
  Scope scope;
  int good = 0;
  auto put = [](BlockNode& n, int* count) -> Task<void> {
    BlockId id = block(1, 1);
    Status done = co_await BlockNode::put(*n.store, id, BlockNode::payload(id, 9000));
    *count += done.has_value();
  };
  for (int i = 0; i < 3; ++i) scope.spawn(put(node, &good));
  loop.run(scope.join());
  EXPECT(good == 3);
  EXPECT(node.store->index().live_bytes() == 2 * one);
  EXPECT(node.store->index().dead_bytes() == 2 * one);
  node.stop();
  REQUIRE(node.start());
  EXPECT(node.store->index().live_bytes() == 2 * one);
  node.stop();
}

TEST_CASE("segments: a drop that is refused again and again costs no other block") {
  SimLoop loop;
  SimRng seed(7);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  REQUIRE(node.put_now(block(2, 0), 200000));
  for (uint32_t i = 0; i < 20; ++i) REQUIRE(node.put_now(block(1, i), 200000));
  const uint64_t live = node.store->index().live_bytes();
  loop.run(node.kv->close());  // it refuses every write, as a busy or full one does
  for (int tries = 0; tries < 30; ++tries) REQUIRE(!node.drop_now(block(2, 0)));
  EXPECT(node.store->index().live_bytes() == live);
  EXPECT(node.store->index().dead_bytes() == 0);
  (void)loop.run(node.store->compact_one());
  for (uint32_t i = 0; i < 20; ++i) EXPECT(node.get_now(block(1, i), 0, 200000));
  node.stop();
}

TEST_CASE("segments: after a crash only what was written last is read") {
  constexpr uint32_t kBlocks = 200;  // of 200 KB
  SimLoop loop;
  SimRng seed(8);
  BlockNode node(loop, seed, "a");
  node.fold_bytes = 8 * kMiB;  // nothing else saves where the blocks are
  auto read_by_start = [&node] {
    node.host.disk.crash();
    node.stop();
    const uint64_t before = node.host.disk.bytes_read();
    REQUIRE(node.start());
    return node.host.disk.bytes_read() - before;
  };
  REQUIRE(node.start());
  const uint64_t of_nothing = read_by_start();
  for (uint32_t i = 0; i < kBlocks; ++i) REQUIRE(node.put_now(block(1, i), 200'000));
  // What is not saved, and what the active segment has reserved.
  EXPECT(read_by_start() < of_nothing + 4 * node.options.segment_bytes);
  EXPECT(node.recovered.size() < kBlocks / 10);
  // Nothing was written since.
  EXPECT(read_by_start() < of_nothing + 64 * kKiB);
  for (uint32_t i = 0; i < kBlocks; ++i)
    EXPECT(node.get_now(block(1, i), 0, 200'000)->view() ==
           BlockNode::payload(block(1, i), 200'000));
  node.stop();
}

TEST_CASE("segments: a large recovery is saved as it goes on") {
  SimLoop loop;
  SimRng seed(9);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  for (uint32_t i = 0; i < 100; ++i) REQUIRE(node.put_now(block(1, i), 200'000));
  REQUIRE(loop.run(node.kv->fold()));
  node.stop();
  std::erase_if(node.rows.rows, [](const auto& row) {  // an older release had saved nothing
    return row.first >= table_begin(TableId::kBlockIndex) &&
           row.first < table_end(TableId::kSegments);
  });
  node.host.disk.crash_after(90);  // in the midst of it
  REQUIRE_FALSE(node.start());
  node.stop();
  node.recovered.clear();
  REQUIRE(node.start());
  EXPECT(node.recovered.size() < 90);
  for (uint32_t i = 0; i < 100; ++i)
    EXPECT(node.get_now(block(1, i), 0, 200'000)->view() ==
           BlockNode::payload(block(1, i), 200'000));
  node.stop();
}

TEST_CASE("segments: a block that comes after the end is refused") {
  SimLoop loop;
  SimRng seed(7);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  REQUIRE(node.put_now(block(1, 0), 9000));
  loop.run(node.store->close());
  EXPECT(node.put_now(block(1, 1), 9000).is(ErrorCode::kUnavailable));
  node.stop();
  REQUIRE(node.start());
  REQUIRE(node.put_now(block(1, 1), 9000));
  node.stop();
  EXPECT(node.fatals == 0);
}

TEST_CASE("segments: concurrent puts share a sync") {
  SimLoop loop;
  SimRng seed(2);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  node.host.disk.faults.sync_latency = std::chrono::milliseconds(5);
  REQUIRE(node.put_now(block(1, 100), 5000));  // opens the segment
  uint64_t syncs = node.host.disk.syncs_done();
  Scope scope;
  int good = 0;
  auto one = [](BlockNode& n, uint32_t i, int* count) -> Task<void> {
    BlockId id = block(1, i);
    std::string bytes = BlockNode::payload(id, 9000);
    Status put = co_await BlockNode::put(*n.store, id, std::move(bytes));
    if (put) ++*count;
  };
  for (uint32_t i = 0; i < 32; ++i) scope.spawn(one(node, i, &good));
  loop.run(scope.join());
  EXPECT(good == 32);
  EXPECT(node.host.disk.syncs_done() <= syncs + 3);
  node.stop();
}

TEST_CASE("segments: flipped bits are noticed, the copy is set aside, a new one takes its place") {
  SimLoop loop;
  SimRng seed(3);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  for (uint32_t i = 0; i < 40; ++i) REQUIRE(node.put_now(block(1, i), 20000));
  std::string path;
  for (const std::string& p : node.host.disk.paths())
    if (p.ends_with(".seg")) path = p;
  REQUIRE(!path.empty());
  SimRng rng(4);
  size_t bad = 0;
  for (int n = 0; n < 60; ++n)
    node.host.disk.flip_bit(path, 4096 + rng.below(780000), static_cast<uint8_t>(rng.below(8)));
  for (uint32_t i = 0; i < 40; ++i) {
    Result<Blob> got = node.get_now(block(1, i), 0, 20000);
    if (got) {
      EXPECT(got->view() == BlockNode::payload(block(1, i), 20000));
    } else {
      EXPECT(got.is(ErrorCode::kCorrupt));
      ++bad;
    }
  }
  EXPECT(bad > 5);
  EXPECT(node.store->damaged().quarantined() == bad);
  for (uint32_t i = 0; i < 40; ++i) REQUIRE(node.put_now(block(1, i), 20000));  // from a peer
  for (uint32_t i = 0; i < 40; ++i) EXPECT(node.get_now(block(1, i), 0, 20000));
  node.stop();
  REQUIRE(node.start());
  for (uint32_t i = 0; i < 40; ++i) EXPECT(node.get_now(block(1, i), 0, 20000));
  node.stop();
}

TEST_CASE("segments: blocks of files that were deleted under a running node are reported") {
  SimLoop loop;
  SimRng seed(9);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  std::vector<BlockKey> told;
  node.store->damaged().on_damaged([&told](const BlockKey& key) { told.push_back(key); });
  auto aside = [&] { return *loop.run(node.store->watch().look()); };
  constexpr uint32_t kCount = 20;  // several segments
  for (uint32_t i = 0; i < kCount; ++i) REQUIRE(node.put_now(block(1, i), 200000));
  EXPECT(aside() == 0);
  for (const std::string& path : node.host.disk.paths())
    if (path.ends_with(".seg")) REQUIRE(loop.run(node.host.disk.remove(path)));
  EXPECT(aside() == kCount);
  EXPECT(told.size() == kCount);
  EXPECT(node.store->index().live_bytes() == 0);
  EXPECT(node.get_now(block(1, 0), 0, 1).is(ErrorCode::kNotFound));
  EXPECT(aside() == 0);
  for (uint32_t i = 0; i < kCount; ++i) REQUIRE(node.put_now(block(1, i), 200000));  // from a peer
  while (*loop.run(node.store->compact_one())) {
  }
  EXPECT(node.store->index().dead_bytes() == 0);
  node.stop();
  REQUIRE(node.start());
  for (uint32_t i = 0; i < kCount; ++i) EXPECT(node.get_now(block(1, i), 0, 200000));
  node.stop();
  EXPECT(node.fatals == 0);
}

TEST_CASE("segments: a block whose record cannot be seen does not go with its segment unnoticed") {
  SimLoop loop;
  SimRng seed(10);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  std::vector<BlockKey> told;
  node.store->damaged().on_damaged([&told](const BlockKey& key) { told.push_back(key); });
  REQUIRE(node.put_now(block(1, 0), 30000));  // the first record of the first segment
  std::string path;
  for (const std::string& p : node.host.disk.paths())
    if (p.ends_with(".seg")) path = p;
  for (uint32_t i = 0; i < 30; ++i) REQUIRE(node.put_now(block(2, i), 200000));
  node.host.disk.flip_bit(path, kSegmentHeaderBytes + 9, 3);
  REQUIRE(node.drop_now(block(2, 0)));
  while (*loop.run(node.store->compact_one())) {
  }
  EXPECT_FALSE(node.host.disk.exists(path));
  CHECK(told.size() == 1);
  EXPECT(node.store->damaged().quarantined() == 1);
  EXPECT(node.get_now(block(1, 0), 0, 1).is(ErrorCode::kNotFound));  // and is fetched from a peer
  node.stop();
  EXPECT(node.fatals == 0);
}

// store/sync/orphans.h may take such a refusal back.
TEST_CASE("segments: what is refused only until a judge says more is kept") {
  SimLoop loop;
  SimRng seed(8);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  const BlockId judged = block(1, 0);
  REQUIRE(node.put_now(judged, 30000));
  for (uint32_t i = 0; i < 30; ++i) REQUIRE(node.put_now(block(2, i), 200000));
  WriteBatch refuse;
  refuse.put(refused_store_key(judged.version), std::string(37, '\x01'));
  REQUIRE(loop.run(node.kv->write(std::move(refuse))));
  EXPECT(node.store->index().may_be_named(judged.version).is(ErrorCode::kStale));
  REQUIRE(node.drop_now(block(2, 0)));
  while (*loop.run(node.store->compact_one())) {
  }
  auto right = [&] {
    Result<Blob> got = node.get_now(judged, 0, 30000);
    return got && got->view() == BlockNode::payload(judged, 30000);
  };
  EXPECT(right());
  node.host.disk.crash_dropping_all();
  node.stop();
  REQUIRE(node.start());
  EXPECT(right());
  REQUIRE(node.drop_now(judged));
  EXPECT_FALSE(right());
  node.stop();
}

TEST_CASE("segments: a full disk refuses puts, serves reads, and deletes make room") {
  SimLoop loop;
  SimRng seed(5);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  node.host.disk.faults.capacity_bytes = node.host.disk.used_bytes() + 5 * kMiB;
  uint32_t count = 0;
  Status put;
  while ((put = node.put_now(block(static_cast<uint8_t>(count / 5), count), 200000))) ++count;
  EXPECT(put.is(ErrorCode::kNoSpace));
  EXPECT(node.fatals == 0);
  REQUIRE(count >= 15);
  for (uint32_t i = 0; i < count; ++i)
    EXPECT(node.get_now(block(static_cast<uint8_t>(i / 5), i), 0, 200000));
  REQUIRE(node.drop_now(block(0, 0)));
  REQUIRE(node.drop_now(block(1, 0)));
  for (bool more = true; more;) {
    auto compacted = loop.run(node.store->compact_one());
    REQUIRE(compacted);
    more = *compacted;
  }
  EXPECT(node.put_now(block(30, 0), 200000));
  for (uint32_t i = 10; i < count; ++i)
    EXPECT(node.get_now(block(static_cast<uint8_t>(i / 5), i), 0, 200000));
  EXPECT(node.fatals == 0);
  node.stop();
}

namespace {

// Puts until the disk is full; the blocks of five versions take turns, so that no segment is all of
// one of them.
uint32_t fill(BlockNode& node, size_t size) {
  uint32_t count = 0;
  Status put;
  while ((put = node.put_now(block(static_cast<uint8_t>(count % 5), count), size))) ++count;
  EXPECT(put.is(ErrorCode::kNoSpace));
  return count;
}

void compact_all(BlockNode& node) {
  for (bool more = true; more;) {
    auto compacted = node.host.loop.run(node.store->compact_one());
    REQUIRE(compacted);
    more = *compacted;
  }
}

}  // namespace

TEST_CASE("segments: on a full disk deletes make room though every segment is mostly alive") {
  SimLoop loop;
  SimRng seed(7);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  node.host.disk.faults.capacity_bytes = node.host.disk.used_bytes() + 8 * kMiB;
  uint32_t count = fill(node, 100000);
  REQUIRE(count >= 60);
  // Another program takes the last byte.
  node.host.disk.faults.capacity_bytes = node.host.disk.used_bytes();
  for (int round = 1; round <= 3; ++round) {
    CAPTURE(round);
    REQUIRE(node.drop_now(block(static_cast<uint8_t>(round), 0)));
    compact_all(node);
    loop.run_for(std::chrono::seconds(2));
    uint32_t more = 0;
    while (node.put_now(block(static_cast<uint8_t>(10 + round), more), 100000)) ++more;
    EXPECT(more >= count / 5 - 10);  // what was dropped, but for one segment
    EXPECT(node.host.disk.exists("/data/ballast"));
    if (round == 2) {  // a restart needs no space and seals what is half full
      node.stop();
      REQUIRE(node.start());
    }
  }
  for (uint32_t i = 0; i < count; ++i) {
    if (i % 5 != 0 && i % 5 != 4) continue;
    EXPECT(node.get_now(block(static_cast<uint8_t>(i % 5), i), 0, 100000));
  }
  EXPECT(node.fatals == 0);
  node.stop();
}

TEST_CASE("segments: a restart costs no space") {
  SimLoop loop;
  SimRng seed(8);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  for (uint32_t i = 0; i < 20; ++i) {
    REQUIRE(node.put_now(block(1, i), 5000));
    node.stop();
    REQUIRE(node.start());
  }
  uint64_t segments = 0;
  for (const std::string& p : node.host.disk.paths())
    if (p.ends_with(".seg")) segments += node.host.disk.file_size(p);
  EXPECT(segments < 20 * 6000);
  for (uint32_t i = 0; i < 20; ++i) EXPECT(node.get_now(block(1, i), 0, 5000));
  node.stop();
}

TEST_CASE("segments: a failed sync is fatal, once, and nothing is acknowledged after it") {
  SimLoop loop;
  SimRng seed(6);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  REQUIRE(node.put_now(block(1, 0), 5000));
  node.host.disk.faults.fail_syncs = 1;
  EXPECT(node.put_now(block(1, 1), 5000).is(ErrorCode::kIo));
  EXPECT(node.put_now(block(1, 2), 5000).is(ErrorCode::kIo));
  EXPECT(node.fatals == 1);
  EXPECT(node.get_now(block(1, 0), 0, 5000));
  node.stop();
}

TEST_CASE("segments: compaction keeps the intact records that a misplaced head appears to cover") {
  SimLoop loop;
  SimRng seed(7);
  BlockNode node(loop, seed, "a");
  REQUIRE(node.start());
  const BlockId large = block(1, 0), overwritten = block(2, 0), covered = block(3, 0);
  REQUIRE(node.put_now(large, 600'000));
  REQUIRE(node.put_now(overwritten, 5000));
  REQUIRE(node.put_now(covered, 5000));
  REQUIRE(node.put_now(block(4, 0), 600'000));  // closes the segment
  const auto place_of = [&](const BlockId& id) {
    return node.store->index().find(BlockNode::at(id)).value().value();
  };
  const BlockPlace from = place_of(large), to = place_of(overwritten);
  REQUIRE(place_of(covered).segment == from.segment);
  const std::string path = "/data/segments/" + SegmentFiles::name(from.segment);
  const auto file = loop.run(node.host.disk.open(path, Disk::Open::kReadWrite)).value();
  REQUIRE(loop.run(file->write(
      to.start, {Blob::own(node.host.disk.content(path, from.start, from.head_bytes))})));
  REQUIRE(node.drop_now(large));
  while (loop.run(node.store->compact_one()).value()) {
  }
  EXPECT(!node.host.disk.exists(path));
  EXPECT(node.store->damaged().quarantined() == 1);
  EXPECT(node.get_now(covered, 0, 5000).value_or(Blob()).view() ==
         BlockNode::payload(covered, 5000));
  node.stop();
}
