#include "store/block/block_rows.h"
#include "store/block/expiring_refusal.h"
#include "tests/unit/store/block/block_node.h"

using namespace covey;

namespace {

constexpr const char* kSegmentsFolder = "/data/segments";
constexpr uint32_t kStoredBytes = 200'000;

Task<std::string> stamp_now(std::string stamp) { co_return stamp; }

// One node with blocks 0 to 11 of version 1, in three segments.
struct FilledNode {
  FilledNode() {
    start();
    fill(0, 12);
  }
  ~FilledNode() { node.stop(); }

  void start() {
    REQUIRE(node.start());
    node.store->compaction().needs = [this](const BlockKey&) { return needs_all; };
  }
  // Calls `change` between two starts.
  template <class Change>
  void restart(Change change) {
    REQUIRE(loop.run(node.kv->fold()));
    node.stop();
    change();
    start();
  }
  void fill(uint32_t from, uint32_t until, uint32_t bytes = kStoredBytes) {
    for (uint32_t i = from; i < until; ++i) REQUIRE(node.put_now(block(1, i), bytes));
  }
  void compact() {
    for (bool more = true; more;) {
      const Result<bool> done = loop.run(node.store->compact_one());
      REQUIRE(done);
      more = *done;
    }
  }
  uint32_t readable(uint32_t until = 12) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < until; ++i) {
      const Result<Blob> got = node.get_now(block(1, i), 0, kStoredBytes);
      count += got && got->view() == BlockNode::payload(block(1, i), kStoredBytes) ? 1 : 0;
    }
    return count;
  }
  bool has(uint32_t index) const { return node.store->index().has(BlockNode::at(block(1, index))); }
  // What release 0a131fa did to the blocks of a file that it did not find.
  void erase_places(uint32_t from, uint32_t until) {
    WriteBatch batch;
    for (uint32_t i = from; i < until; ++i)
      batch.erase(block_row_key(TableId::kBlockIndex, BlockNode::at(block(1, i))));
    REQUIRE(loop.run(node.kv->write(std::move(batch))));
    restart([] {});
  }
  SimDisk& disk() { return node.host.disk; }

  SimLoop loop;
  SimRng seed{11};
  BlockNode node{loop, seed, "a"};
  bool needs_all = true;
};

}  // namespace

TEST_CASE("a disk that was away for one start has its blocks again, and is not read for that") {
  FilledNode at;
  at.needs_all = false;  // as for a partition that has moved meanwhile
  const uint64_t live = at.node.store->index().live_bytes();
  SimFiles::Folder away;
  at.restart([&] { away = at.disk().take_folder(kSegmentsFolder); });
  EXPECT(at.readable() == 0);
  EXPECT(at.node.store->index().live_bytes() == 0);
  EXPECT(at.node.store->damaged().reports(3) == 12);
  at.compact();
  at.restart([&] { at.disk().put_folder(kSegmentsFolder, away); });
  EXPECT(at.node.recovered.empty());
  at.compact();
  EXPECT(at.readable() == 12);
  EXPECT(at.node.store->index().live_bytes() == live);
  EXPECT(at.node.store->index().dead_bytes() == 0);
}

TEST_CASE("a disk that leaves and returns under a running node loses nothing") {
  FilledNode at;
  SegmentWatch& watch = at.node.store->watch();
  const SimFiles::Folder away = at.disk().take_folder(kSegmentsFolder);
  EXPECT(at.loop.run(watch.look()).value_or(0) == 12);
  EXPECT(watch.missing_dirs().contains("/data"));
  EXPECT(watch.lacks_fast_dirs());
  EXPECT(at.node.put_now(block(2, 0), 5000).is(ErrorCode::kIo));
  at.disk().put_folder(kSegmentsFolder, away);
  at.compact();  // before the node has noticed
  EXPECT(at.loop.run(watch.look()).value_or(1) == 0);
  EXPECT(watch.missing_dirs().empty());
  at.compact();
  at.fill(12, 13);
  EXPECT(at.readable(13) == 13);
  EXPECT(at.node.fatals == 0);
}

TEST_CASE("the watch lists a folder only if its stamp is new or unknown, and the scrub always") {
  FilledNode at;
  SegmentWatch& watch = at.node.store->watch();
  std::string stamp = "first";
  watch.stamp_of = [&stamp](std::string) { return stamp_now(stamp); };
  const Job job = watch.job();
  Scope scope;
  auto misses_folder = [&] {
    REQUIRE(at.loop.run(job.pass(scope)));
    return watch.missing_dirs().contains("/data");
  };
  EXPECT_FALSE(misses_folder());
  SimFiles::Folder away = at.disk().take_folder(kSegmentsFolder);
  EXPECT(misses_folder());  // within the same tick of the folder's times
  at.disk().put_folder(kSegmentsFolder, away);
  EXPECT_FALSE(misses_folder());

  for (const char* next : {"second", ""}) {
    away = at.disk().take_folder(kSegmentsFolder);
    EXPECT_FALSE(misses_folder());  // so it was not listed
    stamp = next;
    EXPECT(misses_folder());
    at.disk().put_folder(kSegmentsFolder, away);
    stamp = "back";
    for (int looks = 0; looks < 2; ++looks) EXPECT_FALSE(misses_folder());
  }
  away = at.disk().take_folder(kSegmentsFolder);
  EXPECT(at.loop.run(watch.look()).value_or(0) == 12);
}

TEST_CASE("a read that misses its file sets nothing aside") {
  FilledNode at;
  at.restart([] {});  // no file is open
  const SimFiles::Folder away = at.disk().take_folder(kSegmentsFolder);
  EXPECT(at.node.get_now(block(1, 0), 0, 1).is(ErrorCode::kNotFound));
  EXPECT_FALSE(at.has(0));
  at.disk().put_folder(kSegmentsFolder, away);
  REQUIRE(at.loop.run(at.node.store->watch().look()));
  EXPECT(at.readable() == 12);
  EXPECT(at.node.store->damaged().quarantined() == 0);
}

TEST_CASE("an older copy of a disk is known to lack the newer blocks without a read of them") {
  for (const uint32_t newer_bytes : {kStoredBytes, 1U}) {
    CAPTURE(newer_bytes);
    FilledNode at;
    const SimFiles::Folder older = at.disk().copy_folder(kSegmentsFolder);
    at.fill(12, 14, newer_bytes);  // into the segment that was copied at its full size
    SimFiles::Folder newer;
    at.restart([&] {
      newer = at.disk().take_folder(kSegmentsFolder);
      at.disk().put_folder(kSegmentsFolder, older);
    });
    for (int starts = 0; starts < 2; ++starts) {
      EXPECT((at.has(11) && !at.has(12) && !at.has(13)));
      at.restart([] {});
    }
    at.restart([&] { at.disk().put_folder(kSegmentsFolder, newer); });
    EXPECT((at.has(12) && at.has(13)));
    EXPECT(at.readable() == 12);
  }
}

TEST_CASE("a file that is not the segment that its name says is neither cut nor removed") {
  FilledNode at;
  const auto file = at.disk().copy_folder(kSegmentsFolder).begin()->second;
  const uint64_t size = file->size();
  at.restart([&] { at.disk().put_folder(kSegmentsFolder, {{SegmentFiles::name(7), file}}); });
  at.compact();
  EXPECT(at.disk().file_size(std::string(kSegmentsFolder) + "/" + SegmentFiles::name(7)) == size);
}

TEST_CASE("compaction keeps the needed blocks that the index does not name") {
  FilledNode at;
  at.erase_places(0, 12);
  REQUIRE(at.readable() == 0);
  at.compact();
  EXPECT(at.readable() == 12);
  at.disk().crash_dropping_all();
  at.node.stop();
  at.start();
  EXPECT(at.readable() == 12);
}

TEST_CASE("compaction reports a block that the index names and its segment's scan has not found") {
  FilledNode at;
  at.restart([] {});  // what follows has a segment of its own
  REQUIRE(at.node.put_now(block(2, 0), 5000));
  REQUIRE(at.node.put_now(block(3, 0), kStoredBytes));
  const BlockPlace place = **at.node.store->index().find(BlockNode::at(block(2, 0)));
  // As when a file that compaction had removed comes back.
  WriteBatch batch;
  batch.erase(SegmentFiles::row_key(place.segment));
  REQUIRE(at.loop.run(at.node.kv->write(std::move(batch))));
  const std::string path = std::string(kSegmentsFolder) + "/" + SegmentFiles::name(place.segment);
  at.restart([&] { at.disk().flip_bit(path, place.start + 9, 3); });
  REQUIRE(at.node.drop_now(block(3, 0)));
  at.compact();
  REQUIRE_FALSE(at.disk().copy_folder(kSegmentsFolder).contains(SegmentFiles::name(place.segment)));
  EXPECT(at.node.store->damaged().reports(3) == 1);
}

TEST_CASE("compaction frees the blocks that were given back or are not needed") {
  FilledNode at;
  SUBCASE("given back") { REQUIRE(at.node.drop_now(block(1, 0))); }
  SUBCASE("not needed") { at.needs_all = false; }
  at.erase_places(0, 12);
  at.compact();
  EXPECT(at.readable() == 0);
  EXPECT(at.disk().copy_folder(kSegmentsFolder).empty());
}

TEST_CASE("a search finds a block in a segment with too little garbage for compaction") {
  FilledNode at;
  at.erase_places(1, 2);
  at.compact();
  REQUIRE(at.readable() == 11);
  EXPECT(at.loop.run(at.node.store->compaction().search_one()).value_or(false));
  EXPECT_FALSE(at.loop.run(at.node.store->compaction().search_one()).value_or(true));
  EXPECT(at.readable() == 12);
  EXPECT(at.node.store->index().dead_bytes() == 0);
}

TEST_CASE("a segment that cannot be read stays, and holds up no other") {
  FilledNode at;
  REQUIRE(at.node.drop_now(block(1, 0)));
  at.restart([] {});
  at.disk().faults.fail_reads = 1;
  EXPECT(at.loop.run(at.node.store->compact_one()).is(ErrorCode::kIo));
  const SimFiles::Folder all = at.disk().copy_folder(kSegmentsFolder);
  REQUIRE(all.size() == 3);
  for (int i = 0; i < 2; ++i) REQUIRE(at.loop.run(at.node.store->compact_one()));
  const SimFiles::Folder left = at.disk().copy_folder(kSegmentsFolder);
  REQUIRE(left.size() == 1);
  // The one with the most garbage was tried first.
  for (const auto& [name, file] : all) EXPECT(file->size() <= left.begin()->second->size());
}

TEST_CASE("a copy is set aside when its reads keep failing, and not before") {
  FilledNode at;
  at.disk().faults.fail_reads = 2;
  EXPECT(at.readable(1) == 1);
  at.disk().faults.fail_reads = 3;
  EXPECT(at.node.get_now(block(1, 0), 0, 1).is(ErrorCode::kIo));
  EXPECT_FALSE(at.has(0));
  EXPECT(at.node.store->damaged().reports(3) == 1);
  EXPECT(at.loop.run(at.node.store->compaction().search_one()).value_or(false));  // it reads again
  EXPECT(at.readable() == 12);
}

TEST_CASE("few segments stay open, and one that cannot be opened for now is not missing") {
  FilledNode at;
  at.restart([&] { at.node.options.open_files_max = 1; });
  at.fill(12, 24);
  at.disk().faults.no_descriptors_until = at.loop.after(std::chrono::hours(1));
  EXPECT(at.node.get_now(block(1, 12), 0, kStoredBytes).is(ErrorCode::kOverloaded));
  EXPECT(at.node.put_now(block(2, 0), 900'000).is(ErrorCode::kOverloaded));
  EXPECT(at.loop.run(at.node.store->watch().look()).value() == 0);
  EXPECT(at.node.store->watch().missing_dirs().empty());
  at.disk().faults.no_descriptors_until = {};
  at.fill(24, 25);
  EXPECT(at.readable(25) == 25);
}

TEST_CASE("compaction moves many small records with one read and one sync") {
  constexpr uint32_t kRecords = 600;
  FilledNode at;
  at.restart([] {});  // what follows has a segment of its own
  for (uint32_t i = 0; i < kRecords; ++i) {
    REQUIRE(at.node.put_now(block(2, i), 100));
    REQUIRE(at.node.put_now(block(3, i), 500));
  }
  at.restart([] {});
  REQUIRE(at.node.drop_now(block(3, 0)));
  at.disk().faults.sync_latency = std::chrono::milliseconds(10);
  const uint64_t syncs = at.disk().syncs_done(), reads = at.disk().reads();
  at.compact();
  EXPECT(at.node.store->index().dead_bytes() == 0);
  EXPECT(at.disk().reads() - reads < kRecords / 8);
  EXPECT(at.disk().syncs_done() - syncs < kRecords / 8);
  at.disk().crash_dropping_all();
  at.node.stop();
  at.start();
  for (uint32_t i = 0; i < kRecords; ++i) REQUIRE(at.node.get_now(block(2, i), 0, 100));
}

TEST_CASE("a block that is dropped while compaction moves it stays refused for its new record") {
  FilledNode at;
  at.restart([] {});
  const BlockKey key = BlockNode::at(block(2, 0));
  REQUIRE(at.node.put_now(key.id, 5000));
  REQUIRE(at.node.put_now(block(3, 0), kStoredBytes));
  at.restart([] {});
  REQUIRE(at.node.drop_now(block(3, 0)));
  SegmentStore& store = *at.node.store;
  const uint64_t source = (*store.index().find(key))->segment;
  const size_t files = at.disk().copy_folder(kSegmentsFolder).size();
  Scope scope;
  scope.spawn(
      [](SegmentStore& segments) -> Task<void> { (void)co_await segments.compact_one(); }(store));
  // The move creates its target file.
  EXPECT(at.loop.run_until([&] { return at.disk().copy_folder(kSegmentsFolder).size() > files; }));
  EXPECT(at.loop.run(store.drop(key.home, key.id.version, RefusalTerm::kExpiring)));
  at.loop.run(scope.join());
  REQUIRE(store.index().dead_bytes() > 5000);
  const std::string row = ExpiringRefusal{key.home, key.id.version, {source}}.key();
  const auto refusal = ExpiringRefusal::decode(row, at.node.kv->get(row).value().value().bytes);
  EXPECT(store.compaction().is_removed(source));
  EXPECT_FALSE(store.compaction().is_removed(*refusal.value().segments.rbegin()));
}
