// The scrub finds every damaged copy, the repair queue replaces it; position, pace and hours.
#include "store/sync/scrub.h"

#include "base/core/codec.h"
#include "store/meta/node_rows.h"
#include "tests/unit/store/block/block_cluster.h"

using namespace covey;
using std::chrono::seconds;

namespace {

constexpr uint32_t kScrubbedBlocks = 60;
constexpr uint32_t kScrubbedBytes = 20000;
constexpr uint32_t kSlowBlocks = 40, kSlowBytes = 600000;  // each in a segment of its own

struct ScrubNode {
  explicit ScrubNode(BlockMember& member, ScrubSettings settings = {std::chrono::hours(1)})
      : repair(member.node.host.runtime(), *member.node.kv, member.topology, *member.service),
        scrub(member.node.host.runtime(), *member.node.kv, member.topology, *member.service, repair,
              std::move(settings)),
        loop(member.node.host.loop) {
    REQUIRE(scrub.open());
    jobs.start(scope, scrub.job());
  }
  ~ScrubNode() {
    scope.request_stop();
    loop.run(scope.join());
  }
  BlockRepair repair;
  Scrub scrub;
  SimLoop& loop;
  Jobs jobs{loop};
  Scope scope;
};

struct ScrubCluster : BlockCluster {
  using BlockCluster::BlockCluster;
  void fill() {
    for (uint32_t i = 0; i < kScrubbedBlocks; ++i) REQUIRE(put(i % 3, block(1, i), kScrubbedBytes));
    loop.run_for(seconds(30));
  }
  void keep_clients_active() {
    nodes[0].node.host.disk.budget().note_client(loop.after(std::chrono::days(9)));
  }
  std::vector<std::string> segments(size_t at) {
    std::vector<std::string> found;
    for (const std::string& p : nodes[at].node.host.disk.paths())
      if (p.ends_with(".seg")) found.push_back(p);
    return found;
  }
  // Reads every byte at one node, which may ask nobody.
  size_t good_at(size_t at) {
    size_t good = 0;
    for (uint32_t i = 0; i < kScrubbedBlocks; ++i) {
      auto got = nodes[at].node.get_now(block(1, i), 0, kScrubbedBytes);
      good += got && got->view() == BlockNode::payload(block(1, i), kScrubbedBytes);
    }
    return good;
  }
  // A pass of node 0 then reads for 20 minutes, and rests as long.
  void fill_slow_disk() {
    for (uint32_t i = 0; i < kSlowBlocks; ++i) REQUIRE(put(0, block(1, i), kSlowBytes));
    loop.run_for(seconds(30));
    SimDiskFaults& faults = nodes[0].node.host.disk.faults;
    faults.latency_min = faults.latency_max = seconds(1200 / kSlowBlocks / 2);  // open and read
  }
  DayHours hours_from_now(uint32_t after_minutes, uint32_t minutes) {
    const uint32_t from = local_minute(loop.wall_now()) + after_minutes;
    return {from % (24 * 60), (from + minutes) % (24 * 60)};
  }
  void overwrite(const BlockPlace& place, std::string bytes) {
    auto file = loop.run(nodes[0].node.host.disk.open(path_of(place), Disk::Open::kReadWrite));
    REQUIRE(file);
    REQUIRE(loop.run((*file)->write_sync(place.start, {Blob::own(std::move(bytes))})));
  }
  std::string record_at(const BlockPlace& place) {
    auto file = loop.run(nodes[0].node.host.disk.open(path_of(place), Disk::Open::kRead));
    REQUIRE(file);
    return std::string(loop.run((*file)->read(place.start, place.record_bytes()))->view());
  }
  static std::string path_of(const BlockPlace& place) {
    return "/data/segments/" + SegmentFiles::name(place.segment);
  }
  // The others are no replicas, so nothing but the scrub reads the disk.
  void leave_alone() {
    for (BlockMember& m : nodes) m.topology.adopt(state(2, {0}));
  }
  void restart() {
    REQUIRE(loop.run(nodes[0].node.kv->fold()));
    nodes[0].stop();
    nodes[0].start();
  }
  void cut_short(size_t at, const std::string& path, uint64_t bytes) {
    auto file = loop.run(nodes[at].node.host.disk.open(path, Disk::Open::kReadWrite));
    REQUIRE(file);
    REQUIRE(loop.run((*file)->truncate(bytes)));
  }
};

}  // namespace

TEST_CASE(
    "scrub: flipped bits are found without a read, set aside, kept, and replaced in a minute") {
  ScrubCluster c(1);
  c.fill();
  SimDisk& disk = c.nodes[0].node.host.disk;
  SimRng rng(5);
  for (const std::string& p : c.segments(0))
    for (int flips = 0; flips < 25; ++flips)
      disk.flip_bit(p, 64 + rng.below(1000000), static_cast<uint8_t>(rng.below(8)));
  ScrubNode node(c.nodes[0]);
  node.scrub.start();
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(600)));
  uint64_t bad = node.scrub.progress().bad_blocks;
  EXPECT(bad >= 10);
  EXPECT(node.scrub.progress().checked_blocks >= kScrubbedBlocks - bad);
  EXPECT(c.nodes[0].node.store->damaged().quarantined() == bad);
  c.loop.run_for(seconds(60));
  EXPECT(c.good_at(0) == kScrubbedBlocks);
  EXPECT(c.nodes[0].service->usage().to_repair == 0);
  size_t kept = 0;
  for (const std::string& p : disk.paths()) kept += p.find("/quarantine/") != p.npos;
  EXPECT(kept == bad);
  node.scrub.start();
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 2; }, seconds(600)));
  EXPECT(node.scrub.progress().bad_blocks == 0);
}

TEST_CASE("scrub: a truncated segment and a lost one are filled again") {
  ScrubCluster c(2);
  c.fill();
  std::vector<std::string> paths = c.segments(0);
  REQUIRE(paths.size() >= 2);
  c.cut_short(0, paths[0], 300001);
  c.nodes[0].stop();
  REQUIRE(c.loop.run(c.nodes[0].node.host.disk.remove(paths[1])));
  c.nodes[0].start();
  ScrubNode node(c.nodes[0]);
  node.scrub.start();
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(600)));
  c.loop.run_for(seconds(60));
  EXPECT(c.good_at(0) == kScrubbedBlocks);
}

TEST_CASE("scrub: small blocks are read in the order of the disk, many at a time") {
  ScrubCluster c(12);
  c.leave_alone();
  c.write_scattered(0, 600, 5000);
  ScrubNode node(c.nodes[0]);
  const uint64_t before = c.nodes[0].node.host.disk.reads();
  node.scrub.start();
  REQUIRE(
      c.loop.run_until([&] { return node.scrub.progress().checked_blocks == 600; }, seconds(60)));
  EXPECT(c.nodes[0].node.host.disk.reads() - before <= 2 * c.segments(0).size());
}

TEST_CASE("scrub: it reports indexed records that are gone or replaced, but no damaged garbage") {
  ScrubCluster c(13);
  c.leave_alone();
  const std::vector<BlockId> ids = c.write_scattered(0, 20, 5000);
  const std::string zeros(c.place_of(0, ids[3]).record_bytes(), '\0');
  c.overwrite(c.place_of(0, ids[3]), zeros);
  c.overwrite(c.place_of(0, ids[7]), c.record_at(c.place_of(0, ids[8])));
  c.overwrite(c.place_of(0, ids[11]), zeros);
  REQUIRE(c.nodes[0].node.drop_now(ids[11]));
  ScrubNode node(c.nodes[0]);
  node.scrub.start();
  REQUIRE(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(600)));
  EXPECT(node.scrub.progress().checked_blocks == 19);
  EXPECT(node.scrub.progress().bad_blocks == 2);
  EXPECT_FALSE(c.holds(0, ids[3]));
  EXPECT_FALSE(c.holds(0, ids[7]));
}

TEST_CASE("scrub: an index beyond its memory is read completely, whenever the node restarts") {
  constexpr uint32_t kCount = 2500;
  ScrubCluster c(14);
  c.leave_alone();
  const std::vector<BlockId> ids = c.write_scattered(0, kCount, 1000, 1);
  SimDisk& disk = c.nodes[0].node.host.disk;
  for (uint32_t i = 0; i < kCount; i += 100) {
    const BlockPlace place = c.place_of(0, ids[i]);
    disk.flip_bit(c.path_of(place), place.start + place.head_bytes, 0);
  }
  SUBCASE("with a temporary file") {}
  SUBCASE("on a full disk") { disk.faults.capacity_bytes = 100 * kMiB; }
  SUBCASE("if the file cannot be used") { disk.faults.dead_below = "/data/segments/scrub"; }
  ScrubSettings settings{std::chrono::hours(1)};
  settings.range_limits = {8 * kKiB, 2000};
  ScrubNode(c.nodes[0], settings).scrub.start();
  Scrub::Progress progress;
  for (int restarts = 0; progress.passes == 0; ++restarts) {
    REQUIRE(restarts < 100);
    c.restart();
    ScrubNode node(c.nodes[0], settings);
    auto has_moved = [&] {
      const Scrub::Progress now = node.scrub.progress();
      return now.passes > 0 || now.checked_blocks > progress.checked_blocks;
    };
    REQUIRE(c.loop.run_until(has_moved, seconds(600)));
    node.scope.request_stop();
    c.loop.run(node.scope.join());
    progress = node.scrub.progress();
  }
  EXPECT(progress.checked_blocks >= 2 * kCount);
  EXPECT(progress.checked_blocks < 4 * kCount);
  EXPECT(progress.bad_blocks == kCount / 100);
}

TEST_CASE("scrub: it continues at the position that an earlier release has stored") {
  ScrubCluster c(15);
  c.fill();
  std::string row;
  Writer w(row);
  w.u8(1), w.u8(2 | 4 | 8), w.varint(7), w.varint(10), w.varint(200000), w.varint(0);
  w.u64(static_cast<uint64_t>(c.loop.wall_now().ms)), w.u64(0);
  w.u32(kHome), w.raw(block(1, 9).version.view()), w.u32(9);
  WriteBatch batch;
  batch.put(node_row_key("scrub"), row);
  REQUIRE(c.loop.run(c.nodes[0].node.kv->write(std::move(batch))));
  ScrubNode node(c.nodes[0]);
  REQUIRE(c.loop.run_until([&] { return node.scrub.progress().passes == 8; }, seconds(600)));
  EXPECT(node.scrub.progress().checked_blocks == kScrubbedBlocks);
}

TEST_CASE("scrub: a read that fails repairs without waiting for a pass") {
  ScrubCluster c(3);
  c.fill();
  for (const std::string& p : c.segments(1))
    for (uint64_t at = 10000; at < 1000000; at += 41000)
      c.nodes[1].node.host.disk.flip_bit(p, at, 1);
  uint32_t bad = 0;
  for (uint32_t i = 0; i < kScrubbedBlocks; ++i) {
    auto got = c.get(1, block(1, i), kScrubbedBytes);
    REQUIRE(got);
    EXPECT(got->view() == BlockNode::payload(block(1, i), kScrubbedBytes));
  }
  bad = static_cast<uint32_t>(c.nodes[1].node.store->damaged().quarantined());
  EXPECT(bad > 10);
  // One source is away: the other does.
  c.nodes[1].topology.dead.insert(c.nodes[0].id);
  c.loop.run_for(seconds(60));
  EXPECT(c.good_at(1) == kScrubbedBlocks);
}

TEST_CASE("scrub: the queue waits for a peer and survives a restart") {
  ScrubCluster c(4);
  c.fill();
  for (const std::string& p : c.segments(1))
    for (uint64_t at = 10000; at < 1000000; at += 41000)
      c.nodes[1].node.host.disk.flip_bit(p, at, 1);
  c.net.cut_both(c.nodes[1].id, c.nodes[0].id);
  c.net.cut_both(c.nodes[1].id, c.nodes[2].id);
  {
    ScrubNode node(c.nodes[1]);
    node.scrub.start();
    c.loop.run_for(seconds(400));
    EXPECT(node.scrub.progress().bad_blocks > 10);
    EXPECT(c.nodes[1].service->usage().to_repair == node.scrub.progress().bad_blocks);
  }
  REQUIRE(c.loop.run(c.nodes[1].node.kv->fold()));
  c.nodes[1].stop();
  c.nodes[1].start();
  c.net.heal();
  c.loop.run_for(seconds(60));
  EXPECT(c.good_at(1) == kScrubbedBlocks);
  EXPECT(c.nodes[1].service->usage().to_repair == 0);
}

TEST_CASE("scrub: a node alone does not count for ever what nobody can repair and no row names") {
  ScrubCluster c(7);
  for (BlockMember& m : c.nodes) m.topology.adopt(c.state(2, {0}));
  c.fill();
  for (const std::string& p : c.segments(0)) c.nodes[0].node.host.disk.flip_bit(p, 70000, 1);
  ScrubNode node(c.nodes[0]);
  node.scrub.start();
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(600)));
  EXPECT(node.scrub.progress().bad_blocks > 0);
  c.loop.run_for(seconds(30));
  EXPECT(c.nodes[0].service->usage().to_repair == 0);
}

TEST_CASE("scrub: it goes on where it was after a restart, and rests while paused") {
  ScrubCluster c(5);
  c.fill();
  uint64_t checked = 0;
  {
    ScrubNode node(c.nodes[0]);
    EXPECT_FALSE(node.scrub.progress().running);  // a new node: nothing is due
    c.loop.run_for(std::chrono::minutes(59));
    EXPECT_FALSE(node.scrub.progress().running);
    EXPECT(c.loop.run_until([&] { return node.scrub.progress().checked_blocks > 0; },
                            std::chrono::minutes(5)));
    node.scrub.pause(true);
    c.loop.run_for(seconds(5));
    checked = node.scrub.progress().checked_blocks;
    c.loop.run_for(seconds(100));
    EXPECT(node.scrub.progress().checked_blocks == checked);
    EXPECT(checked < kScrubbedBlocks);
  }
  REQUIRE(c.loop.run(c.nodes[0].node.kv->fold()));
  c.nodes[0].stop();
  c.nodes[0].start();
  ScrubNode node(c.nodes[0]);
  EXPECT(node.scrub.progress().paused);
  EXPECT(node.scrub.progress().running);
  EXPECT(node.scrub.progress().checked_blocks == checked);
  c.loop.run_for(seconds(30));
  EXPECT(node.scrub.progress().checked_blocks == checked);
  node.scrub.pause(false);
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(600)));
  EXPECT(node.scrub.progress().checked_blocks == kScrubbedBlocks);
  c.loop.run_for(std::chrono::minutes(5));
  EXPECT_FALSE(node.scrub.progress().running);
}

TEST_CASE("scrub: beside clients, the slower the disk answers the more it rests") {
  ScrubCluster c(6);
  constexpr uint32_t kLarge = 20;
  for (uint32_t i = 0; i < kLarge; ++i) REQUIRE(c.put(0, block(1, i), kSlowBytes));
  c.loop.run_for(seconds(30));
  ScrubNode node(c.nodes[0]);
  c.nodes[0].node.host.disk.faults.latency_min = std::chrono::milliseconds(200);
  c.nodes[0].node.host.disk.faults.latency_max = std::chrono::milliseconds(200);
  c.keep_clients_active();
  TimePoint start = c.loop.now();
  node.scrub.start();
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(6000)));
  double took = std::chrono::duration<double>(c.loop.now() - start).count();
  EXPECT(took > 0.2 * 2 * kLarge * 0.8);  // as much rest as work, though it is in a hurry
}

TEST_CASE("scrub: a pass is one burst, and nothing is read until the next one") {
  ScrubCluster c(8);
  for (uint32_t i = 0; i < 20; ++i) REQUIRE(c.put(0, block(1, i), 250000));
  c.loop.run_for(seconds(30));
  ScrubNode node(c.nodes[0]);
  const SimDisk& disk = c.nodes[0].node.host.disk;
  for (uint64_t pass = 1; pass <= 2; ++pass) {
    const uint64_t before = disk.bytes_read();
    c.loop.run_for(std::chrono::minutes(59));
    EXPECT(disk.bytes_read() == before);
    REQUIRE(c.loop.run_until([&] { return node.scrub.progress().running; }, seconds(120)));
    c.loop.run_for(seconds(2));
    EXPECT(node.scrub.progress().checked_blocks == 20);
    REQUIRE(c.loop.run_until([&] { return node.scrub.progress().passes == pass; }, seconds(30)));
  }
}

TEST_CASE("scrub: it reads only in its hours, goes on the next day, and says if they are too few") {
  using std::chrono::hours, std::chrono::minutes;
  ScrubCluster c(9);
  c.fill_slow_disk();
  c.keep_clients_active();
  DayHours allowed = c.hours_from_now(26 * 60, 30);
  ScrubNode node(c.nodes[0], {hours(24), [&allowed] { return allowed; }});
  c.loop.run_for(hours(26) - minutes(1));  // it has been due for two hours
  EXPECT(node.scrub.progress().checked_blocks == 0);
  EXPECT_FALSE(node.scrub.shortfall());  // the disk is not known to be slow yet
  c.loop.run_for(minutes(33));
  const uint64_t checked = node.scrub.progress().checked_blocks;
  EXPECT((checked > kSlowBlocks / 2 && checked < kSlowBlocks));
  EXPECT(node.jobs.list()[0].progress.doing.ends_with("waiting for the scrub_hours window"));
  const auto shortfall = node.scrub.shortfall();
  REQUIRE(shortfall);
  EXPECT(shortfall->allowed == minutes(30));
  EXPECT((shortfall->needed > minutes(35) && shortfall->needed < minutes(50)));

  const uint64_t read = c.nodes[0].node.host.disk.bytes_read();
  c.loop.run_for(hours(23));
  EXPECT(c.nodes[0].node.host.disk.bytes_read() == read);
  REQUIRE(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, hours(1)));
  EXPECT(node.scrub.progress().checked_blocks == kSlowBlocks);
  allowed = c.hours_from_now(60, 60);
  EXPECT_FALSE(node.scrub.shortfall());
}

TEST_CASE("scrub: a pass that an operator starts does not wait for the hours") {
  ScrubCluster c(10);
  c.fill();
  const DayHours later = c.hours_from_now(5 * 60, 60);
  ScrubNode node(c.nodes[0], {std::chrono::hours(1), [later] { return later; }});
  node.scrub.start();
  EXPECT(c.loop.run_until([&] { return node.scrub.progress().passes == 1; }, seconds(600)));
  c.loop.run_for(std::chrono::minutes(70));
  EXPECT(node.scrub.progress().passes == 1);  // the next one does
}

TEST_CASE("scrub: the default interval grows with the disk, and a set one is obeyed") {
  using std::chrono::days;
  constexpr uint64_t kTerabyte = 1'000'000'000'000;
  EXPECT(scrub_interval_for(2 * kTerabyte) == days(7));
  EXPECT(scrub_interval_for(8 * kTerabyte) == days(29));
  EXPECT(scrub_interval_for(16 * kTerabyte) == days(58));
  EXPECT(scrub_interval_for(50 * kTerabyte) == days(90));
  ScrubCluster c(11);
  EXPECT(ScrubNode(c.nodes[0], {}).scrub.progress().interval == days(7));
  EXPECT(ScrubNode(c.nodes[1], {days(200)}).scrub.progress().interval == days(200));
}
