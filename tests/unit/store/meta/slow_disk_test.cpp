// The metadata on a slow disk: rows that are not in memory, and syncs that take long.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <map>
#include <string>
#include <vector>

#include "store/meta/cold_reads.h"
#include "store/meta/kv_store.h"
#include "store/meta/lmdb_target.h"
#include "tests/unit/store/meta/helpers.h"
#include "tests/unit/store/meta/temp_dir.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

// Whether a page stays out of memory when its neighbour is read. tmpfs keeps all pages, and an
// emulator drops the advice against reading ahead.
bool keeps_pages_cold(int fd) {
  const auto page = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  REQUIRE(::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
  void* map = ::mmap(nullptr, 2 * page, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(64 * page));
  REQUIRE(map != MAP_FAILED);
  REQUIRE(::madvise(map, 2 * page, MADV_RANDOM) == 0);
  (void)*static_cast<const volatile char*>(map);
  unsigned char resident[2] = {};
  REQUIRE(::mincore(map, 2 * page, resident) == 0);
  ::munmap(map, 2 * page);
  return (resident[1] & 1) == 0;
}

// A file of several levels with long keys and long values, of which no page is in memory.
struct ColdLmdb {
  explicit ColdLmdb(bool check_as_read) : rng(1), host(loop, rng, "node") {
    const std::string file = dir.path() + "/meta.mdb";
    auto rows = std::make_shared<MemTable>();
    for (int n = 0; n < 30'000; ++n) {
      std::string key = n % 20 == 0 ? random_key(rng) : "key-" + std::to_string(rng.next());
      all[key] = random_value(rng) + std::string(100, 'v');
      rows->set(key, all[key], 1);
    }
    REQUIRE(loop.run(Lmdb::open(file, {}, host.pool).value()->fold(rows, {1, 1})).has_value());
    lmdb = Lmdb::open(file, {.check_as_read = check_as_read}, host.pool).value();
    // Afterwards, because the kernel reads ahead while the file is opened.
    const int fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    evicts = keeps_pages_cold(fd);
    REQUIRE(::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
    ::close(fd);
  }

  // As Kv::load. No run may read a block of the disk.
  void load(const std::function<void()>& look_ups) {
    for (int round = 0;; ++round) {
      REQUIRE(round < 2000);
      std::vector<ColdRow> cold;
      const int64_t before = blocks_read();
      lmdb->note_cold_rows(&cold, loop.now());
      look_ups();
      lmdb->note_cold_rows(nullptr, {});
      if (blocks_read() != before) ++blocked;
      if (cold.empty()) return;
      loads += cold.size();
      for (ColdRow& row : cold) loop.run(lmdb->load(std::move(row)));
    }
  }
  static int64_t blocks_read() {
    rusage used{};
    ::getrusage(RUSAGE_THREAD, &used);
    return used.ru_inblock;
  }

  SimLoop loop;
  SimRng rng;
  SimHost host;
  TempDir dir;
  std::map<std::string, std::string> all;
  std::unique_ptr<Lmdb> lmdb;
  bool evicts = false;
  size_t loads = 0, blocked = 0;
};

// The test's own code may be paged in a few times.
constexpr size_t kOwnPageFaultsMax = 5;

// A store whose rows are all cold, and whose disk takes a second for each.
struct ColdKv : SimKv {
  ColdKv() : SimKv(1) {
    REQUIRE(start().has_value());
    for (int n = 0; n < 100; ++n)
      REQUIRE(loop.run(kv->write(one_put("row" + std::to_string(100 + n), "v"))).has_value());
    REQUIRE(loop.run(kv->fold()).has_value());
    target->cache.emplace(loop);
    target->cache->on_blocked = [this](const std::string&) { ++blocked; };
    target->seek = [this] { return loop.sleep(1s); };
  }
  Task<void> read_row(int n, std::vector<TimePoint>& ended) {
    const std::string key = "row" + std::to_string(100 + n);
    const auto row = co_await kv->read([&] { return kv->get(key); });
    EXPECT((row && *row));
    ended.push_back(loop.now());
  }
  int blocked = 0;
};

}  // namespace

TEST_CASE("the scan of one unfolded row does not read the disk") {
  ColdKv t;
  const std::string key = "row150", end = key + '\0';
  const auto scan = [&] { (void)t.kv->scan(key, end); };
  EXPECT_FALSE(t.kv->is_loaded(scan));
  REQUIRE(t.loop.run(t.kv->write(one_put(key, "new"))).has_value());
  EXPECT(t.kv->is_loaded(scan));
  const auto row = t.kv->scan(key, end);
  REQUIRE(row->valid());
  EXPECT(row->value() == "new");
  row->next();
  EXPECT_FALSE(row->valid());
}

TEST_CASE("a cold scan reads ahead only up to its end") {
  ColdLmdb t(false);
  const auto first = t.all.lower_bound("key-5");
  const std::string end = std::next(first, 60)->first, beyond = std::next(first, 250)->first;
  t.load([&] {
    const auto cursor = t.lmdb->cursor();
    cursor->expect_end(end);
    for (cursor->seek(first->first); cursor->valid() && cursor->key() < end;) cursor->next();
  });
  const size_t loads = t.loads;
  t.load([&] { (void)t.lmdb->get(beyond); });
  EXPECT((t.loads > loads || !t.evicts));
}

TEST_CASE("look-ups of cold pages fail without a read, and are right once the pages are loaded") {
  for (const bool check_as_read : {false, true}) {
    CAPTURE(check_as_read);
    ColdLmdb t(check_as_read);
    for (int n = 0; n < 600; ++n) {
      const auto near =
          t.all.lower_bound(n % 5 == 0 ? random_key(t.rng) : "key-" + std::to_string(t.rng.next()));
      const std::string key = near == t.all.end() ? "z" : near->first + (n % 2 == 0 ? "" : "-not");
      Result<std::optional<std::string>> found;
      t.load([&] { found = t.lmdb->get(key); });
      REQUIRE(found.has_value());
      REQUIRE(*found == (t.all.contains(key) ? std::optional(t.all[key]) : std::nullopt));
    }
    EXPECT(t.blocked <= kOwnPageFaultsMax);
    EXPECT((t.loads > 20 || !t.evicts));
  }
}

TEST_CASE("an evicted page counts as cold after 5 ms, and at once while a disk is slow") {
  const auto page = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  const uint64_t pages = 64;
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS;
  const int access = PROT_READ | PROT_WRITE;  // QEMU's mincore() fails on unreadable pages
  void* memory = ::mmap(nullptr, pages * page, access, flags, -1, 0);
  REQUIRE(memory != MAP_FAILED);
  *static_cast<char*>(memory) = 1;  // makes the first page resident
  const LmdbMap map{.base = static_cast<const char*>(memory), .page_bytes = page, .pages = pages};
  std::vector<ColdRow> cold;
  LmdbResidency residency;
  residency.note_in(&cold, TimePoint() + 1s);
  EXPECT(residency.has(map, 0, page));
  // A new mapping at the same address has no resident pages.
  REQUIRE(::mmap(memory, pages * page, access, flags | MAP_FIXED, -1, 0) == memory);
  SUBCASE("later") { residency.note_in(&cold, TimePoint() + 1s + 5ms); }
  SUBCASE("slow disk") { residency.forget(); }
  EXPECT_FALSE(residency.has(map, 0, page));
  ::munmap(memory, pages * page);
}

TEST_CASE("a cursor stops before a cold page, and the pages ahead come together") {
  for (const bool check_as_read : {false, true}) {
    CAPTURE(check_as_read);
    ColdLmdb t(check_as_read);
    auto wanted = t.all.begin();
    t.load([&] {
      const auto cursor = t.lmdb->cursor();
      for (cursor->seek(wanted->first); cursor->valid(); cursor->next()) {
        REQUIRE((cursor->key() == wanted->first && cursor->value() == wanted->second));
        if (++wanted == t.all.end()) break;
      }
    });
    EXPECT(wanted == t.all.end());
    EXPECT(t.blocked <= kOwnPageFaultsMax);
    CAPTURE(t.loads);
    EXPECT((t.loads > 3 || !t.evicts));
    EXPECT(t.loads < t.all.size() / 100);  // a leaf has some 25 rows
  }
}

TEST_CASE("several cold rows are read at once, and a warm one waits for none of them") {
  ColdKv t;
  std::vector<TimePoint> ended;
  t.loop.run(t.read_row(99, ended));
  const TimePoint began = t.loop.now();
  Scope scope;
  for (int n = 0; n < 2 * static_cast<int>(kColdReadsAtOnce); ++n)
    scope.spawn(t.read_row(n, ended));
  scope.spawn(t.read_row(99, ended));
  t.loop.run(scope.join());
  EXPECT(ended[1] == began);
  EXPECT(ended[1 + kColdReadsAtOnce] == began + 1s);
  EXPECT(ended.back() == began + 2s);
  EXPECT(t.blocked == 0);
}

TEST_CASE("a load ends at its deadline, and a cold row is never taken for a missing one") {
  ColdKv t;
  Result<std::optional<KvValue>> row;
  auto look_up = [&] { row = t.kv->get("row150"); };
  EXPECT_FALSE(t.kv->is_loaded(look_up));
  EXPECT_FALSE(t.loop.run(t.kv->load(look_up, t.loop.after(100ms))));
  EXPECT_FALSE(row.has_value());
  t.loop.run_for(1s);  // the read went on
  EXPECT(t.kv->is_loaded(look_up));
  EXPECT((row && *row));
}

TEST_CASE("the rows of a range are loaded for a scan") {
  ColdKv t;
  t.loop.run(t.kv->load_rows("row120", "row160", 30));
  auto rows = t.kv->scan("row120", "row160");
  for (int n = 0; n < 30; ++n) rows->next();
  EXPECT(rows->key() == "row150");
  EXPECT(t.blocked == 0);
  while (rows->valid()) rows->next();
  EXPECT(t.blocked > 0);
}

TEST_CASE("a sync that takes long counts while it lasts, and a little longer") {
  SimKv t(1);
  DiskWaits waits(t.loop);
  t.options.waits = &waits;
  REQUIRE(t.start().has_value());
  REQUIRE(t.loop.run(t.kv->write(one_put("quick", "v"))).has_value());
  EXPECT(waits.now().any == 0s);
  EXPECT(waits.recent().empty());
  t.host.disk.faults.stalls_until = t.loop.after(10s);
  Scope scope;
  auto write = [](Kv& kv) -> Task<void> { (void)co_await kv.write(one_put("slow", "v")); };
  scope.spawn(write(*t.kv));
  auto run_for = [&](Duration time) {
    for (; time > 0s; time -= kSlowDiskFrom) t.loop.run_for(kSlowDiskFrom), waits.tick();
  };
  run_for(4s);
  EXPECT(waits.now().any == 4s);
  EXPECT(waits.now().read == 0s);
  EXPECT(waits.recent().at("/meta/journal").until == t.loop.now());
  run_for(7s);
  EXPECT(waits.now().any == 10s);
  t.loop.run_for(2s);
  EXPECT(waits.now().any == 0s);
  EXPECT(waits.recent().at("/meta/journal").took == 10s);

  // The next stall shows before it is as long as the last one.
  t.host.disk.faults.stalls_until = t.loop.after(7s);
  scope.spawn(write(*t.kv));
  run_for(6s);
  EXPECT(waits.recent().at("/meta/journal").until == t.loop.now());
  run_for(2s);
  EXPECT(waits.recent().at("/meta/journal").took == 10s);
  t.loop.run_for(10min);
  EXPECT(waits.recent().empty());

  // The process is stopped during a sync, and the disk gets no blame.
  t.host.disk.faults.stalls_until = t.loop.after(10s);
  scope.spawn(write(*t.kv));
  t.loop.run_for(11s);
  EXPECT(waits.now().any == 0s);
  EXPECT(waits.recent().empty());
  t.stop();
}

TEST_CASE("few records of a new journal go to space that was never written") {
  KvOptions options = small_options();
  options.journal_file_bytes = 1 * kMiB;
  SimKv t(1, options);
  REQUIRE(t.start().has_value());
  const std::string file = "/meta/journal/journal-000001";
  size_t first_writes = 0;
  for (int n = 0; n < 200; ++n) {
    const uint64_t before = t.host.disk.written_bytes(file);
    REQUIRE(t.loop.run(t.kv->write(one_put("row" + std::to_string(n), "v"))).has_value());
    first_writes += t.host.disk.written_bytes(file) > before ? 1 : 0;
  }
  EXPECT(first_writes > 0);
  EXPECT(first_writes <= 8);
  t.host.disk.crash();
  t.stop();
  REQUIRE(t.start().has_value());
  EXPECT(value_of(*t.kv, "row199") == "v");
}

TEST_CASE(
    "a single quick commit keeps a disk from counting as slow, but does not end the verdict") {
  SimKv t(1);
  REQUIRE(t.start().has_value());
  const auto is_slow_after = [&t](int commits, Duration each) {
    t.host.disk.faults.sync_latency = each;
    for (int n = 0; n < commits; ++n)
      REQUIRE(t.loop.run(t.kv->write(one_put("row", "v"))).has_value());
    return flushes_slowly(*t.kv);
  };
  EXPECT(!is_slow_after(60, 8ms));
  EXPECT(!is_slow_after(1, 0ms));
  EXPECT(!is_slow_after(60, 8ms));
  EXPECT(is_slow_after(4, 8ms));
  EXPECT(is_slow_after(10, 0ms));
  EXPECT(!is_slow_after(30, 0ms));
}
